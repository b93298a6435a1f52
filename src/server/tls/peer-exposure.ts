/** Finds out whether the peer port admits the callers that the client port only admits as clients. There, they have the rights of a member. */
import type { X509Certificate } from "node:crypto";
import { hasIssued } from "../../base/certificate-chain.js";
import type { Logger } from "../../base/logger.js";
import { readCertificates } from "../../base/pem.js";
import { trustedCas } from "../../base/trusted-cas.js";
import type { ServerConfig, TlsConfig } from "../flags/server-config.js";
import { isUnix, usesTls } from "../flags/urls.js";
import { WatchedFiles } from "./file-watch.js";
import { requiresCertificates } from "./tls.js";

/** Warns if the peer port admits clients. Returns a function that says why, or undefined: the CA bundles can change at any time. */
export function watchPeerExposure(config: ServerConfig, log: Logger): () => string | undefined {
  const exposure = exposureOf(config);
  const reason = exposure();
  if (reason !== undefined) {
    log.warn("server/tls", "the peer port admits clients, who can read and write all data there", {
      reason,
      advice:
        "use peer TLS with a CA that signs only the members' certificates, or with --peer-cert-allowed-cn",
    });
  }
  return exposure;
}

function exposureOf(config: ServerConfig): () => string | undefined {
  const { clientTls, peerTls } = config;
  // File permissions protect a unix socket.
  const urls = config.listenPeerUrls.filter((url) => !isUnix(url));
  if (urls.length === 0 || !requiresCertificates(clientTls)) return () => undefined;
  if (!urls.every(usesTls)) return () => "it serves without TLS";
  if (!requiresCertificates(peerTls)) return () => "it requires no certificate";
  if (peerTls.allowedCommonNames.length + peerTls.allowedHostnames.length > 0) return () => undefined;
  const paths = [clientTls.trustedCaFile, peerTls.trustedCaFile].filter((path) => path !== "");
  const isShared = new WatchedFiles(paths, (files) => {
    const casOf = ({ trustedCaFile }: TlsConfig): readonly X509Certificate[] =>
      trustedCaFile === "" ? trustedCas() : readCertificates(files[paths.indexOf(trustedCaFile)]!);
    const ofPeers = casOf(peerTls);
    const value = casOf(clientTls).some((ca) =>
      ofPeers.some((peer) => peer.publicKey.equals(ca.publicKey) || hasIssued(peer, ca)),
    );
    return { value, endMs: Number.POSITIVE_INFINITY };
  });
  return () => {
    try {
      return isShared.read().value ? "it trusts the CA of their certificates" : undefined;
    } catch {
      // The listener that uses the file reports it.
      return undefined;
    }
  };
}
