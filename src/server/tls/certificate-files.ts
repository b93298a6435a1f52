/** The kinds of certificate files, and what a part of a member tells certificate-inventory.ts of those that it uses. */
import type { KeyObject, X509Certificate } from "node:crypto";
import { type PemFile, readCertificates, readKeyPair } from "../../tls/pem.js";
import { type FileFailure, WatchedFiles, watchTogether } from "./file-watch.js";

/** Files that do not fit together are reported after this time, ms. A renewal copies them one after the other. */
export const renewalMsMax = 20_000;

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

export interface LoadedFile extends CertificateFile {
  /** The contents of the files. A pair has the certificate's file, then the key's. */
  readonly contents: readonly PemFile[];
}

export interface LoadedPair extends LoadedFile {
  readonly key: KeyObject;
}

/** `paths`: of the certificate and its key. `check` throws for a pair that must not be used. */
export function watchPair(
  paths: readonly string[],
  kind: "chain" | "automatic" = "chain",
  check?: (pair: LoadedPair) => void,
): WatchedFiles<LoadedPair> {
  return new WatchedFiles(paths, (contents) => {
    const { chain: certificates, key } = readKeyPair(contents[0]!, contents[1]!);
    const pair = { path: paths[0]!, kind, certificates, key, contents };
    check?.(pair);
    return pair;
  });
}

/** Undefined for an empty path. */
export function watchBundle(path: string): WatchedFiles<LoadedFile> | undefined {
  if (path === "") return undefined;
  return new WatchedFiles([path], (contents) => {
    return { path, kind: "bundle", certificates: readCertificates(contents[0]!), contents };
  });
}

/** What follows from a failure, if the files could be used before. `quorate why` prints it. */
export const failureEffects = {
  kept: "It uses what it read before, and its next start would fail",
  refusing: "It refuses new connections at the port of that file, and its next start would fail",
  library: "It may fail to connect with that file, and to start",
} as const;

export interface FileState {
  /** The certificates that the next connection would use. Undefined if their expiry does not matter, or if none were read. */
  readonly inUse: CertificateFile | undefined;
  /** See `WatchedFiles.changedMs`. */
  readonly changedMs: number;
  /** Without `effect`, the files have never been read. */
  readonly failure: (FileFailure & { readonly effect: string | undefined }) | undefined;
}

/** Looks at the disk. Never rejects. */
export type CertificateSource = () => Promise<readonly FileState[]>;

/** The state of files whose expiry does not matter. */
export function failureOf({ inUse, changedMs, failure }: WatchedFiles<unknown>, effect: string): FileState {
  const ofUse = inUse === undefined ? undefined : effect;
  return { inUse: undefined, changedMs, failure: failure && { ...failure, effect: ofUse } };
}

/** `look` refreshes `all`. */
export function sourceOf(
  look: () => Promise<void>,
  all: readonly (WatchedFiles<CertificateFile> | undefined)[],
  effect: string = failureEffects.kept,
): CertificateSource {
  return async () => {
    await look();
    return all.flatMap((watched) => (watched ? { ...failureOf(watched, effect), inUse: watched.inUse } : []));
  };
}

/** The source for a CA bundle that a library reads. */
export function bundleSource(path: string): CertificateSource {
  const all = [watchBundle(path)];
  return sourceOf(watchTogether(all), all, failureEffects.library);
}
