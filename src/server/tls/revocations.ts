/** Decides if the revocation list revokes a chain. Listeners and outgoing connections ask the same question. */

import type { X509Certificate } from "node:crypto";
import { hasIssued } from "../../base/certificates/certificate-chain.js";
import { type PemFile, readCertificates } from "../../base/certificates/pem.js";
import type { Logger } from "../../base/logger.js";
import { oncePerText } from "../../http2/tls/client-tls.js";
import type { TlsConfig } from "../flags/server-config.js";
import { WatchedFiles, watchTogether } from "./file-watch.js";
import { parseRevocationLists, type RevokedSerials, revokedBy } from "./revocation-list.js";

export class Revocations {
  /** Never rejects. */
  readonly look: () => Promise<void>;
  readonly list: WatchedFiles<RevokedSerials>;
  /** The trusted CAs that another CA has certified. The other side need not send their certificates. */
  private readonly intermediates: WatchedFiles<readonly X509Certificate[]> | undefined;
  /** Gets a sentence about a certificate that is accepted here, but that etcd would refuse. */
  private readonly warn: (text: string) => void;

  /** Nothing is read yet. */
  constructor({ crlFile, trustedCaFile }: Pick<TlsConfig, "crlFile" | "trustedCaFile">, log: Logger) {
    this.list = new WatchedFiles([crlFile], ([file]) => serialsIn(file!));
    this.intermediates =
      trustedCaFile === ""
        ? undefined
        : new WatchedFiles([trustedCaFile], ([file]) =>
            readCertificates(file!).filter((one) => !one.checkIssued(one)),
          );
    this.look = watchTogether([this.list, this.intermediates]);
    this.warn = oncePerText((text) => log.warn("server/tls", text, { "crl-file": crlFile }));
  }

  /** For the start of a process. Errors: Error that names the file that cannot be used. */
  load(): void {
    this.intermediates?.load();
    this.list.load();
  }

  /**
   * Throws an Error with etcd's text if a certificate of `chain`, or a trusted intermediate CA above it, is in the list that was read
   * last. Also throws if none has been read.
   */
  check(chain: readonly X509Certificate[]): void {
    const { inUse: serials, failure, paths } = this.list;
    if (serials === undefined) throw failure?.error ?? new Error(`${paths[0]} has not been read yet`);
    const all = new Set(chain);
    // The loop also visits the issuers that it adds.
    for (const certificate of all) {
      const by = revokedBy(serials, certificate);
      if (by === "its issuer")
        throw new Error(`transport: certificate serial ${certificate.serialNumber.toLowerCase()} revoked`);
      if (by === "another issuer") this.warn(otherIssuerText(certificate));
      for (const authority of this.intermediates?.inUse ?? [])
        if (hasIssued(authority, certificate)) all.add(authority);
    }
  }
}

function serialsIn({ name, bytes }: PemFile): RevokedSerials {
  try {
    return parseRevocationLists(bytes);
  } catch (error) {
    throw new Error(`${name}: ${(error as Error).message}`);
  }
}

function otherIssuerText({ serialNumber }: X509Certificate): string {
  return `certificate serial ${serialNumber.toLowerCase()} is not revoked: only the list of another CA has that number. To revoke it, add a list of its own CA to the file, in PEM`;
}

/**
 * Gives the revocations for an outgoing connection. While the list cannot be read, the last one stays in use: listeners then refuse
 * everybody, and a member that could not dial either would be cut off. Rejects if no list has ever been read.
 */
export function revocationsForDialing(tls: TlsConfig, log: Logger): () => Promise<Revocations | undefined> {
  if (tls.crlFile === "") return async () => undefined;
  const revocations = new Revocations(tls, log);
  try {
    revocations.load();
  } catch {
    // A member without TLS needs no list. Otherwise its listener or its first connection reports the error.
  }
  return async () => {
    await revocations.look();
    const { inUse, failure } = revocations.list;
    if (failure === undefined) return revocations;
    if (inUse === undefined) throw failure.error;
    log.warn("server/tls", "failed to read the revocation list", {
      "crl-file": tls.crlFile,
      error: failure.error.message,
    });
    return revocations;
  };
}
