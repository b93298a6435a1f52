/**
 * Checks a certificate that a trusted CA has signed, by etcd's rules. It is accepted if
 *
 * - its common name or one of its host names is allowed,
 * - neither it nor a CA above it is revoked,
 * - and, for a member, it is valid for the address that the connection comes from.
 */

import type { X509Certificate } from "node:crypto";
import type { Socket } from "node:net";
import type { Logger } from "../../base/logger.js";
import { commonNameOf, isValidForHost } from "../../http2/tls/certificate-name.js";
import { sentChain } from "../../tls/certificate-chain.js";
import { RefusedCertificate } from "../../tls/tls-error.js";
import type { TlsConfig } from "../flags/server-config.js";
import { checkAddress, type Resolver } from "./address-check.js";
import { type FileState, failureOf } from "./certificate-files.js";
import { Revocations } from "./revocations.js";

/** Errors: RefusedCertificate unless both lists are empty, or one of them has a name of `certificate`. */
export function checkAllowed(
  certificate: X509Certificate,
  { allowedCommonNames, allowedHostnames }: Pick<TlsConfig, "allowedCommonNames" | "allowedHostnames">,
): void {
  if (allowedCommonNames.length === 0 && allowedHostnames.length === 0) return;
  const commonName = commonNameOf(certificate);
  if (commonName !== undefined && allowedCommonNames.includes(commonName)) return;
  if (allowedHostnames.some((name) => isValidForHost(certificate, name, "etcd"))) return;
  throw new RefusedCertificate("NOT_ALLOWED", "client certificate authentication failed");
}

export class CertificateRules {
  private readonly revocations: Revocations | undefined;

  constructor(
    private readonly tls: TlsConfig,
    private readonly options: { readonly checksAddress: boolean },
    private readonly deps: { readonly log: Logger; readonly resolver: Resolver },
  ) {
    this.revocations = tls.crlFile === "" ? undefined : new Revocations(tls, deps.log);
  }

  /** Reads the revocation list. Throws an error of the file system, or an Error if the file is not a revocation list. */
  check(): void {
    this.revocations?.load();
  }

  /** The state of the revocation list, as a `CertificateSource` gives it. */
  async states(effect: string): Promise<readonly FileState[]> {
    if (this.revocations === undefined) return [];
    await this.revocations.look();
    return [failureOf(this.revocations.list, effect)];
  }

  /**
   * Rejects if `certificate` is not accepted. The error has etcd's text. Every certificate is rejected while the
   * revocation list cannot be read. If a later list revokes the certificate, `socket` is closed.
   */
  async admit(certificate: X509Certificate, socket: Socket): Promise<void> {
    // A closed socket has no address.
    const { remoteAddress = "" } = socket;
    checkAllowed(certificate, this.tls);
    if (this.revocations !== undefined) {
      await this.revocations.look();
      if (this.revocations.list.failure) throw this.revocations.list.failure.error;
      this.revocations.admit(sentChain(certificate), socket);
    }
    if (this.options.checksAddress) {
      // A link-local address comes with its zone: "fe80::1%eth0".
      const address = remoteAddress.replace(/^::ffff:|%.*/g, "");
      await checkAddress(certificate, address, this.deps.resolver);
    }
  }
}
