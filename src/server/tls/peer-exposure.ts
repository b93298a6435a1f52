/** Finds out whether the peer port admits the callers that the client port only admits as clients. There, they have the rights of a member. */
import type { X509Certificate } from "node:crypto";
import { hasIssued } from "../../base/certificates/certificate-chain.js";
import { readCertificates } from "../../base/certificates/pem.js";
import { trustedCas } from "../../base/certificates/trusted-cas.js";
import type { Logger } from "../../base/logger.js";
import type { ServerConfig, TlsConfig } from "../flags/server-config.js";
import { isUnix, usesTls } from "../flags/urls.js";
import { WatchedFiles } from "./file-watch.js";
import { requiresCertificates } from "./tls.js";

/** Warns if the peer port admits clients. Returns a function that says why, or undefined: the CA bundles can change at any time. */
export function watchPeerExposure(config: ServerConfig, log: Logger): () => Promise<string | undefined> {
  if (!checksClients(config)) return async () => undefined;
  const files = exposureOf(config);
  let reason: string | undefined;
  // The listener that uses a file reports that it cannot be read.
  try {
    reason = files.load();
  } catch {}
  if (reason !== undefined) {
    log.warn("server/tls", "the peer port admits clients, who can read and write all data there", {
      reason,
      advice:
        "use peer TLS with a CA that signs only the members' certificates, or with --peer-cert-allowed-cn",
    });
  }
  return () => files.read().catch(() => undefined);
}

/** The same question where clients have only passwords. A CA bundle that cannot be read is a risk too. */
export function peerPortRisk(config: ServerConfig): () => Promise<string | undefined> {
  const files = exposureOf(config);
  return () => files.read().catch((error: Error) => `its CA is unknown: ${error.message}`);
}

function checksClients({ listenClientUrls, listenClientHttpUrls, clientTls }: ServerConfig): boolean {
  return [...listenClientUrls, ...listenClientHttpUrls].some(usesTls) && requiresCertificates(clientTls);
}

function exposureOf(config: ServerConfig): WatchedFiles<string | undefined> {
  const endMs = Number.POSITIVE_INFINITY;
  const always = (value: string | undefined) => new WatchedFiles([], () => ({ value, endMs }));
  const { clientTls, peerTls } = config;
  // File permissions protect a unix socket.
  const urls = config.listenPeerUrls.filter((url) => !isUnix(url));
  if (urls.length === 0) return always(undefined);
  if (!urls.every(usesTls)) return always("it serves without TLS");
  if (!requiresCertificates(peerTls)) return always("it requires no certificate");
  if (peerTls.allowedCommonNames.length + peerTls.allowedHostnames.length > 0) return always(undefined);
  if (!checksClients(config))
    return always(peerTls.trustedCaFile === "" ? "it trusts the CAs of the system" : undefined);
  const paths = [clientTls.trustedCaFile, peerTls.trustedCaFile].filter((path) => path !== "");
  return new WatchedFiles(paths, (files) => {
    const casOf = ({ trustedCaFile }: TlsConfig): readonly X509Certificate[] =>
      trustedCaFile === "" ? trustedCas() : readCertificates(files[paths.indexOf(trustedCaFile)]!);
    const ofPeers = casOf(peerTls);
    const isShared = casOf(clientTls).some((ca) =>
      ofPeers.some((peer) => peer.publicKey.equals(ca.publicKey) || hasIssued(peer, ca)),
    );
    return { value: isShared ? "it trusts the CA of their certificates" : undefined, endMs };
  });
}
