/**
 * The CAs that clients and members trust if the user names none: those of the system, which are found
 * as Go's programs find them, and those that Node.js trusts.
 */

import { X509Certificate } from "node:crypto";
import { type Dirent, readdirSync, readlinkSync } from "node:fs";
import { join } from "node:path";
import tls from "node:tls";
import { readOptionalFile } from "../base/optional-file.js";
import { type PemFile, readCertificates } from "./pem.js";

interface CaLocations {
  /** Only the first file that exists is read. */
  readonly files: readonly string[];
  /** All certificates in these folders are read. */
  readonly folders: readonly string[];
}

/** The locations that Go's crypto/x509 knows. */
const systemLocations: CaLocations = {
  files: [
    "/etc/ssl/certs/ca-certificates.crt",
    "/etc/pki/tls/certs/ca-bundle.crt",
    "/etc/ssl/ca-bundle.pem",
    "/etc/pki/tls/cacert.pem",
    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
    "/etc/ssl/cert.pem",
  ],
  folders: ["/etc/ssl/certs", "/etc/pki/tls/certs"],
};

let known: readonly X509Certificate[] | undefined;

/** They are read at the first call, and damaged ones are skipped, as in Go. */
export function trustedCas(): readonly X509Certificate[] {
  known ??= readSystemCas(process.env, systemLocations).flatMap((pem) => {
    try {
      return [new X509Certificate(pem)];
    } catch {
      return [];
    }
  });
  return known;
}

/**
 * As in Go, SSL_CERT_FILE replaces the files, and SSL_CERT_DIR the folders. With either of them, the list that comes with
 * Node.js does not count.
 */
export function readSystemCas(environment: NodeJS.ProcessEnv, locations: CaLocations): readonly string[] {
  const { SSL_CERT_FILE = "", SSL_CERT_DIR = "" } = environment;
  const files = SSL_CERT_FILE === "" ? locations.files : [SSL_CERT_FILE];
  const folders = SSL_CERT_DIR === "" ? locations.folders : SSL_CERT_DIR.split(":");
  const isChosen = SSL_CERT_FILE !== "" || SSL_CERT_DIR !== "";
  const texts = [
    files.map(textOf).find((text) => text !== undefined),
    ...folders.flatMap(filesIn).map(textOf),
    // This list respects the options of the process, such as --use-system-ca.
    ...(isChosen ? [] : tls.getCACertificates("default")),
    // Users of Node.js and of its gRPC library name further CAs in these two.
    textOf(environment.NODE_EXTRA_CA_CERTS ?? ""),
    textOf(environment.GRPC_DEFAULT_SSL_ROOTS_FILE_PATH ?? ""),
  ];
  const blocks = texts.flatMap((text) => text?.match(certificates) ?? []);
  // Most certificates are in several of these locations. Each one costs 0.2 ms in every TLS context.
  return [...new Map(blocks.map((block) => [block.replaceAll(/\s/g, ""), block])).values()];
}

const certificates = /-----BEGIN CERTIFICATE-----[A-Za-z0-9+/=\s]+-----END CERTIFICATE-----/g;

/** Files that cannot be read are ignored, as in Go. */
function textOf(path: string): string | undefined {
  return readOptionalFile(path, "latin1");
}

function filesIn(folder: string): string[] {
  try {
    const entries = readdirSync(folder, { withFileTypes: true });
    return entries.filter((entry) => !isAlias(folder, entry)).map((entry) => join(folder, entry.name));
  } catch {
    return [];
  }
}

/** OpenSSL finds certificates by links whose names are hashes. The files that they point to are in the same folder. */
function isAlias(folder: string, entry: Dirent): boolean {
  return entry.isSymbolicLink() && !readlinkSync(join(folder, entry.name)).includes("/");
}

/** The CAs that TLS trusts if the user names a file with them. */
export interface Trust {
  readonly authorities: readonly X509Certificate[];
  /** False once the clock has passed the expiry of a CA in the file, forwards or backwards. The list must then be made again. */
  readonly isCurrent: () => boolean;
}

/**
 * As in Go, each certificate in the file is trusted, also one that another CA has certified. The secure context needs
 * `allowPartialTrustChain` for them.
 *
 * If the list has an expired issuer, OpenSSL refuses a client that sends the renewed certificate of this issuer. Go
 * accepts it. So this leaves out expired CAs that another one in the file has certified.
 *
 * Throws an Error if the file has no certificate, or a damaged one.
 */
export function trustIn(file: PemFile): Trust {
  const nowMs = Date.now();
  const all = readCertificates(file);
  const isCertified = (one: X509Certificate): boolean =>
    all.some((other) => other !== one && one.checkIssued(other));
  const expiries = all.map(expiryMs);
  return {
    authorities: all.filter((one) => expiryMs(one) > nowMs || !isCertified(one)),
    isCurrent: () => expiries.every((atMs) => atMs > nowMs === atMs > Date.now()),
  };
}

function expiryMs({ validTo }: X509Certificate): number {
  return Date.parse(validTo);
}
