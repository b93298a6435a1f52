/** What a part of a member tells of the certificates that it has loaded, for certificate-inventory.ts. */
import type { X509Certificate } from "node:crypto";
import { readCertificates } from "../../base/certificates/pem.js";
import { WatchedFiles } from "./file-watch.js";

export interface CertificateFile {
  readonly path: string;
  /**
   * - "chain": a certificate of the member, followed by its issuers.
   * - "bundle": trusted CAs.
   * - "automatic": the certificate of --auto-tls.
   */
  readonly kind: "chain" | "bundle" | "automatic";
  readonly certificates: readonly X509Certificate[];
}

/** The files as the next connection would use them: the earlier ones, while the new ones cannot be used. Rejects if there are no earlier ones. */
export type CertificateSource = () => Promise<readonly CertificateFile[]>;

export function sourceOf(
  watched: WatchedFiles<{ readonly files: readonly CertificateFile[] }>,
): CertificateSource {
  // The user of the files logs that it keeps the earlier ones.
  return async () => (await watched.latest(() => {})).files;
}

/** For a CA bundle that a library reads. */
export function bundleSource(path: string): CertificateSource {
  return sourceOf(
    new WatchedFiles([path], ([file]) => ({
      value: { files: [{ path, kind: "bundle", certificates: readCertificates(file!) }] as const },
      endMs: Number.POSITIVE_INFINITY,
    })),
  );
}
