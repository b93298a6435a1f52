import type { Safeguards } from "../gen/quorate.js";
import type { ExtensionInstance } from "./extension.js";
import type { ServerConfig } from "./flags/server-config.js";
import { isUnix, type ServerUrl, usesTls } from "./flags/urls.js";

/** The settings of the production checklist that this member has, for `quorate why`. */
export function safeguardsOf(config: ServerConfig, extensions: readonly ExtensionInstance[]): Safeguards {
  const isProtected = (url: ServerUrl): boolean => usesTls(url) || isUnix(url);
  return {
    autoCompaction: config.member.autoCompaction.mode !== "off",
    backups: extensions.some(({ backups }) => backups !== undefined),
    clientTls: [...config.listenClientUrls, ...config.listenClientHttpUrls].every(isProtected),
    peerTls: config.listenPeerUrls.every(isProtected),
  };
}
