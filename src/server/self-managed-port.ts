/** The port of self-managed membership (core/ports/self-managed.ts) in a server. */
import { readFile } from "node:fs/promises";
import type { SelfManagedPort } from "../core/ports/self-managed.js";
import { scaledWaitMs } from "../member/settings.js";
import { survey } from "../member/start/survey.js";
import { askAt } from "../net/peer/ask.js";
import type { ServerConfig } from "./flags/server-config.js";
import { urlTexts } from "./flags/urls.js";
import type { PeerDialers } from "./network/peer-connector.js";
import { ownUrlTest } from "./start/discovery/own-urls.js";
import { peerCalls, surveyOptions } from "./start/peer-calls.js";
import { peerPortRisk } from "./tls/peer-exposure.js";

/** The timeout for a name lookup, a TLS handshake and one RPC, ms, before `scaledWaitMs`. */
const callbackMs = 3_000;

/** Undefined without --initial-cluster-state=auto. */
export function selfManagedPort(
  config: ServerConfig,
  {
    dialers,
    restartForced,
  }: { readonly dialers: PeerDialers; readonly restartForced: SelfManagedPort["force"] },
): SelfManagedPort | undefined {
  const { state, token, sizeFile } = config.bootstrap;
  if (state !== "auto") return undefined;
  const asking = {
    connect: dialers.connect,
    metadata: {},
    timeoutMs: scaledWaitMs(callbackMs, config.member),
  };
  const options = surveyOptions(config);
  const listed = options.initialMembers.find(({ name }) => name === config.name);
  return {
    initialMembers: options.initialMembers,
    ownUrls: listed?.peerUrls ?? urlTexts(config.advertisePeerUrls),
    isOwnUrl: ownUrlTest(config),
    originAt: (url) =>
      askAt([url], "describe", undefined, asking).then(
        ({ origin }) => origin,
        () => undefined,
      ),
    survey: async () =>
      (await survey(options, peerCalls(config, dialers))).flatMap((heard) =>
        heard.kind === "member" ? heard.directory : [],
      ),
    token,
    confirmJoinAt: (url, nonce) => askAt([url], "confirmJoin", nonce, asking),
    readSizeFile: async () => (sizeFile === "" ? undefined : readFile(sizeFile, "utf8")),
    peerPortRisk: peerPortRisk(config),
    force: restartForced,
  };
}
