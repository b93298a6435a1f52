/** `--auto-tls` and `--peer-auto-tls`: a member creates its own certificates and keeps them in its data directory. */

import { existsSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import type { Logger } from "../../base/logger.js";
import { replaceFileNow } from "../../storage/replace-file.js";
import { touchPrivateDir } from "../data-dir/data-dir.js";
import { ConfigError } from "../flags/config-error.js";
import type { TlsPolicy } from "../flags/config-parts.js";
import { noChecks } from "../flags/no-tls.js";
import type { ServerConfig, TlsConfig } from "../flags/server-config.js";
import { certifiedName, type ServerUrl } from "../flags/urls.js";
import { makeSelfSigned } from "./self-signed.js";

const yearMs = 365 * 24 * 3_600_000;
/** The latest expiry time that a certificate can have (RFC 5280, section 4.1.2.5). */
const lastMs = Date.UTC(9999, 11, 31, 23, 59, 59);

/**
 * Returns the configuration with the paths of self-signed certificates filled in, if the flags ask for them. Certificates
 * of an earlier start are reused, even if they have expired. Throws ConfigError if they cannot be created.
 */
export function withAutoTls(config: ServerConfig, log: Logger): ServerConfig {
  const { peerTls, clientTls, listenPeerUrls, listenClientUrls, listenClientHttpUrls } = config;
  const selfSigned = (side: "peer" | "client", tls: TlsConfig, urls: readonly ServerUrl[]): TlsConfig => {
    if (!tls.autoTls) return tls;
    if (tls.clientCertAuth || tls.trustedCaFile !== "") {
      log.warn(
        "server/auto-tls",
        `${side} auto TLS accepts every certificate; ignoring the flags that restrict certificates`,
      );
    }
    const validityYears = selfSignedYears(config.tlsPolicy, side);
    const directory = resolve(config.dataDir, "fixtures", side);
    return { ...tls, ...noChecks, ...selfSignedFiles(directory, { urls, validityYears }, log) };
  };
  return {
    ...config,
    peerTls: selfSigned("peer", peerTls, listenPeerUrls),
    clientTls: selfSigned("client", clientTls, [...listenClientUrls, ...listenClientHttpUrls]),
  };
}

/** Errors: ConfigError with etcd's text. */
export function selfSignedYears({ selfSignedValidityYears }: TlsPolicy, side: "peer" | "client"): number {
  if (selfSignedValidityYears !== 0) return selfSignedValidityYears;
  throw new ConfigError(
    `failed to get ${side} self-signed certs: selfSignedCertValidity is invalid,it should be greater than 0`,
  );
}

/** Clients of other users may need the certificate. */
const publicMode = 0o644;

/** Makes a certificate in `directory`, unless there is one. */
export function selfSignedFiles(
  directory: string,
  options: { readonly urls: readonly ServerUrl[]; readonly validityYears: number },
  log: Logger,
): Pick<TlsConfig, "certFile" | "keyFile"> {
  touchPrivateDir(directory, log);
  const certFile = join(directory, "cert.pem");
  const keyFile = join(directory, "key.pem");
  if (existsSync(certFile) && existsSync(keyFile)) return { certFile, keyFile };
  const notBefore = new Date();
  const notAfter = new Date(Math.min(notBefore.getTime() + options.validityYears * yearMs, lastMs));
  log.warn("server/auto-tls", "automatically generate certificates", {
    "certificate-validity-bound-not-after": notAfter.toISOString(),
  });
  const hosts = options.urls.map(certifiedName);
  const { certificate, privateKey } = makeSelfSigned({ hosts, notBefore, notAfter });
  // If the certificate is there after a crash, its key is too: an old one goes first, and the new one comes last.
  rmSync(certFile, { force: true });
  replaceFileNow(keyFile, privateKey);
  replaceFileNow(certFile, certificate, { mode: publicMode });
  log.info("server/auto-tls", "created cert file", { path: certFile });
  log.info("server/auto-tls", "created key file", { path: keyFile });
  return { certFile, keyFile };
}
