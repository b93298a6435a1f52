/** Finds out whether the peer port admits the callers that the client port only admits as clients. There, they have the rights of a member. */
import type { X509Certificate } from "node:crypto";
import type { Logger } from "../../base/logger.js";
import { hasIssued } from "../../tls/certificate-chain.js";
import { trustedCas } from "../../tls/trusted-cas.js";
import type { ServerConfig, TlsConfig } from "../flags/server-config.js";
import { isUnix, usesTls } from "../flags/urls.js";
import { watchBundle } from "./certificate-files.js";
import { watchTogether } from "./file-watch.js";
import { requiresCertificates } from "./tls.js";

/** Warns if the peer port admits clients. Returns a function that says why, or undefined: the CA bundles can change at any time. */
export function watchPeerExposure(config: ServerConfig, log: Logger): () => Promise<string | undefined> {
  if (!checksClients(config)) return async () => undefined;
  const { look, reason } = exposureOf(config);
  if (reason() !== undefined) {
    log.warn("server/tls", "the peer port admits clients, who can read and write all data there", {
      reason: reason(),
      advice:
        "use peer TLS with a CA that signs only the members' certificates, or with --peer-cert-allowed-cn",
    });
  }
  return () => look().then(reason);
}

/** The same question where clients have only passwords. The answer grants rights, so this rejects while a CA bundle cannot be read. */
export function peerPortRisk(config: ServerConfig): () => Promise<string | undefined> {
  const { look, reason, assertKnown } = exposureOf(config);
  return async () => {
    await look();
    assertKnown();
    return reason();
  };
}

function checksClients({ listenClientUrls, listenClientHttpUrls, clientTls }: ServerConfig): boolean {
  return [...listenClientUrls, ...listenClientHttpUrls].some(usesTls) && requiresCertificates(clientTls);
}

interface Exposure {
  readonly look: () => Promise<void>;
  /** Why the port is exposed, judged by the bundles that were read last. The listeners use those too while the disk is slow. */
  readonly reason: () => string | undefined;
  readonly assertKnown: () => void;
}

function exposureOf(config: ServerConfig): Exposure {
  const always = (reason: string | undefined) => ({
    look: async () => {},
    reason: () => reason,
    assertKnown() {},
  });
  const { clientTls, peerTls } = config;
  // File permissions protect a unix socket.
  const urls = config.listenPeerUrls.filter((url) => !isUnix(url));
  if (urls.length === 0) return always(undefined);
  if (!urls.every(usesTls)) return always("it serves without TLS");
  if (!requiresCertificates(peerTls)) return always("it requires no certificate");
  if (peerTls.allowedCommonNames.length + peerTls.allowedHostnames.length > 0) return always(undefined);
  if (!checksClients(config))
    return always(peerTls.trustedCaFile === "" ? "it trusts the CAs of the system" : undefined);
  return sharedCa([clientTls, peerTls]);
}

function sharedCa(ports: readonly [clients: TlsConfig, peers: TlsConfig]): Exposure {
  const bundles = ports.map(({ trustedCaFile }) => watchBundle(trustedCaFile));
  try {
    for (const bundle of bundles) bundle?.load();
  } catch {
    // The listener that uses the file ends the start with this error.
  }
  let judged: { readonly cas: readonly (CaBundle | undefined)[]; readonly isShared: boolean } | undefined;
  return {
    look: watchTogether(bundles),
    reason() {
      const cas = bundles.map((bundle) => (bundle ? bundle.inUse?.certificates : trustedCas()));
      if (!judged?.cas.every((one, at) => one === cas[at])) judged = { cas, isShared: trustsAny(...cas) };
      return judged.isShared ? "it trusts the CA of their certificates" : undefined;
    },
    assertKnown() {
      for (const bundle of bundles)
        if (bundle && (bundle.failure || !bundle.inUse))
          throw bundle.failure?.error ?? new Error(`${bundle.paths[0]} has not been read yet`);
    },
  };
}

type CaBundle = readonly X509Certificate[];

function trustsAny(ofClients: CaBundle = [], ofPeers: CaBundle = []): boolean {
  return ofClients.some((ca) =>
    ofPeers.some((peer) => peer.publicKey.equals(ca.publicKey) || hasIssued(peer, ca)),
  );
}
