/** Decides if the revocation list revokes a chain. Listeners and outgoing connections ask the same question. */

import type { X509Certificate } from "node:crypto";
import { hasIssued } from "../../base/certificates/certificate-chain.js";
import { type PemFile, readCertificates } from "../../base/certificates/pem.js";
import type { Logger } from "../../base/logger.js";
import { oncePerText } from "../../http2/tls/client-tls.js";
import type { TlsConfig } from "../flags/server-config.js";
import { WatchedFiles } from "./file-watch.js";
import { parseRevocationLists, type RevokedSerials, revokedBy } from "./revocation-list.js";

export class Revocations {
  private readonly serials: RevokedSerials;
  /** The trusted CAs that another CA has certified. The other side need not send their certificates. */
  private readonly intermediates: readonly X509Certificate[];

  /**
   * `warn` gets a sentence about a certificate that is accepted here, but that etcd would refuse. Throws an Error that names the
   * file if `list` is not a revocation list.
   */
  constructor(
    list: PemFile,
    trusted: readonly X509Certificate[],
    private readonly warn: (text: string) => void,
  ) {
    this.intermediates = trusted.filter((one) => !one.checkIssued(one));
    try {
      this.serials = parseRevocationLists(list.bytes);
    } catch (error) {
      throw new Error(`${list.name}: ${(error as Error).message}`);
    }
  }

  /** The revoked one among the certificates of `chain` and the trusted intermediate CAs above them. */
  revokedIn(chain: readonly X509Certificate[]): X509Certificate | undefined {
    const all = new Set(chain);
    // The loop also visits the issuers that it adds.
    for (const certificate of all) {
      const by = revokedBy(this.serials, certificate);
      if (by === "its issuer") return certificate;
      if (by === "another issuer") this.warn(otherIssuerText(certificate));
      for (const authority of this.intermediates) if (hasIssued(authority, certificate)) all.add(authority);
    }
    return undefined;
  }

  /** Throws an Error with etcd's text if `chain` is revoked. */
  check(chain: readonly X509Certificate[]): void {
    const serial = this.revokedIn(chain)?.serialNumber.toLowerCase();
    if (serial !== undefined) throw new Error(`transport: certificate serial ${serial} revoked`);
  }
}

function otherIssuerText({ serialNumber }: X509Certificate): string {
  return `certificate serial ${serialNumber.toLowerCase()} is not revoked: only the list of another CA has that number. To revoke it, add a list of its own CA to the file, in PEM`;
}

/** Undefined without a revocation list. Nothing is read yet. */
export function watchedRevocations(
  { crlFile, trustedCaFile }: Pick<TlsConfig, "crlFile" | "trustedCaFile">,
  log: Logger,
): WatchedFiles<Revocations> | undefined {
  if (crlFile === "") return undefined;
  const warn = oncePerText((text) => log.warn("server/tls", text, { "crl-file": crlFile }));
  return new WatchedFiles(trustedCaFile === "" ? [crlFile] : [crlFile, trustedCaFile], ([list, bundle]) => ({
    value: new Revocations(list!, bundle === undefined ? [] : readCertificates(bundle), warn),
    endMs: Number.POSITIVE_INFINITY,
  }));
}

/**
 * Gives the revocations for an outgoing connection. While the list cannot be read, the last one stays in use: listeners then refuse
 * everybody, and a member that could not dial either would be cut off. Rejects if no list has ever been read.
 */
export function revocationsForDialing(tls: TlsConfig, log: Logger): () => Promise<Revocations | undefined> {
  const files = watchedRevocations(tls, log);
  try {
    files?.load();
  } catch {
    // A member without TLS needs no list. Otherwise its listener or its first connection reports the error.
  }
  const warn = (error: unknown): void =>
    log.warn("server/tls", "failed to read the revocation list", {
      "crl-file": tls.crlFile,
      error: (error as Error).message,
    });
  return async () => files?.latest(warn);
}
