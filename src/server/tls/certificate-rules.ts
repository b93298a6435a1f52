/**
 * Checks a certificate that a trusted CA has signed, by etcd's rules. It is accepted if
 *
 * - its common name or one of its host names is allowed,
 * - neither it nor a CA above it is revoked,
 * - and, for a member, it is valid for the address that the connection comes from.
 */

import type { X509Certificate } from "node:crypto";
import { hasIssued, sentChain } from "../../base/certificates/certificate-chain.js";
import { type PemFile, readCertificates } from "../../base/certificates/pem.js";
import { commonNameOf, isValidForHost } from "../../http2/tls/certificate-name.js";
import type { TlsConfig } from "../flags/server-config.js";
import { checkAddress, type Resolver } from "./address-check.js";
import { WatchedFiles } from "./file-watch.js";
import { parseRevocationLists } from "./revocation-list.js";

/** True if both lists are empty, or if one of them has a name of `certificate`. */
export function isAllowed(
  certificate: X509Certificate,
  lists: Pick<TlsConfig, "allowedCommonNames" | "allowedHostnames">,
): boolean {
  const { allowedCommonNames, allowedHostnames } = lists;
  if (allowedCommonNames.length === 0 && allowedHostnames.length === 0) return true;
  const commonName = commonNameOf(certificate);
  if (commonName !== undefined && allowedCommonNames.includes(commonName)) return true;
  return allowedHostnames.some((name) => isValidForHost(certificate, name, "etcd"));
}

export const notAllowedText = "client certificate authentication failed";

interface Revocations {
  readonly serials: ReadonlySet<bigint>;
  /** The trusted CAs that another CA has certified. Clients need not send their certificates. */
  readonly intermediates: readonly X509Certificate[];
}

export class CertificateRules {
  private readonly revocations: WatchedFiles<Revocations> | undefined;

  constructor(
    private readonly tls: TlsConfig,
    private readonly options: { readonly checksAddress: boolean },
    private readonly deps: { readonly resolver: Resolver },
  ) {
    const { crlFile, trustedCaFile } = tls;
    if (crlFile === "") return;
    const paths = trustedCaFile === "" ? [crlFile] : [crlFile, trustedCaFile];
    this.revocations = new WatchedFiles(paths, ([list, authorities]) => {
      const known = authorities === undefined ? [] : readCertificates(authorities);
      const intermediates = known.filter((one) => !one.checkIssued(one));
      return { value: { serials: revokedIn(list!), intermediates }, endMs: Number.POSITIVE_INFINITY };
    });
  }

  /** Reads the revocation list. Throws an error of the file system, or an Error if the file is not a revocation list. */
  check(): void {
    this.revocations?.load();
  }

  /**
   * Rejects if `certificate` is not accepted. The error has etcd's text. Every certificate is rejected while the
   * revocation list cannot be read.
   */
  async admit(certificate: X509Certificate, remoteAddress: string): Promise<void> {
    if (!isAllowed(certificate, this.tls)) throw new Error(notAllowedText);
    await this.checkRevocation(certificate);
    if (this.options.checksAddress) {
      // A link-local address comes with its zone: "fe80::1%eth0".
      const address = remoteAddress.replace(/^::ffff:|%.*/g, "");
      await checkAddress(certificate, address, this.deps.resolver);
    }
  }

  private async checkRevocation(leaf: X509Certificate): Promise<void> {
    if (this.revocations === undefined) return;
    const { serials, intermediates } = await this.revocations.read();
    for (const { serialNumber } of withIssuers(leaf, intermediates)) {
      if (!serials.has(BigInt(`0x${serialNumber}`))) continue;
      throw new Error(`transport: certificate serial ${serialNumber.toLowerCase()} revoked`);
    }
  }
}

function revokedIn({ name, bytes }: PemFile): ReadonlySet<bigint> {
  try {
    return parseRevocationLists(bytes);
  } catch (error) {
    throw new Error(`${name}: ${(error as Error).message}`);
  }
}

/** All certificates that a client sent with `leaf`, and the `intermediates` that issued one of them. */
function withIssuers(
  leaf: X509Certificate,
  intermediates: readonly X509Certificate[],
): readonly X509Certificate[] {
  const chain = [...sentChain(leaf)];
  // The loop also visits the issuers that it adds.
  for (const certificate of chain) {
    const issuers = intermediates.filter((authority) => hasIssued(authority, certificate));
    chain.push(...issuers.filter((issuer) => !chain.includes(issuer)));
  }
  return chain;
}
