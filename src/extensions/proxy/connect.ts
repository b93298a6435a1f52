/** How the proxy connects to the members: for calls, and for their metrics. */
import type { IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import type { Logger } from "../../base/logger.js";
import { connectGrpc, type GrpcChannel } from "../../http2/client/client.js";
import { singleRequest } from "../../http2/tls/client-tls.js";
import {
  certifiedName,
  parseEndpointUrl,
  type ServerUrl,
  socketAddress,
  usesTls,
} from "../../server/flags/urls.js";
import { dialTls } from "../../server/tls/tls.js";
import { type ClusterConfig, checkNameless } from "./config.js";
import { proxyLimits } from "./limits.js";

export interface MemberConnector {
  /** Rejects if the member cannot be reached. */
  connect(endpoint: string): Promise<GrpcChannel>;
  /** Reads a page of the member. Rejects if there is no answer. */
  page(endpoint: string, path: string): Promise<string>;
}

/** Errors: ConfigError for an address that is invalid. */
export function memberConnector(config: ClusterConfig, log: Logger): MemberConnector {
  const tlsTo = dialTls(
    config.tls,
    { minVersion: "TLSv1.2", maxVersion: undefined, ciphers: [], selfSignedValidityYears: 0 },
    log,
    // Also for a renewed one.
    (certificate) => checkNameless(certificate, config.tls.certFile),
  );
  const urlOf = (endpoint: string): ServerUrl =>
    parseEndpointUrl(endpoint, config.usesTls ? "https" : "http");
  for (const endpoint of config.endpoints) urlOf(endpoint);
  return {
    async connect(endpoint) {
      const url = urlOf(endpoint);
      return connectGrpc({
        ...socketAddress(url),
        tls: usesTls(url) ? await tlsTo(certifiedName(url)) : undefined,
        receiveBytesMax: config.receiveBytesMax,
        connectTimeoutMs: proxyLimits.connectMs,
        keepaliveIntervalMs: config.keepaliveIntervalMs,
        keepaliveTimeoutMs: config.keepaliveTimeoutMs,
        pingsOnlyInCalls: config.pingsOnlyInCalls,
      });
    },
    async page(endpoint, path) {
      const url = urlOf(endpoint);
      const tls = usesTls(url) ? await tlsTo(certifiedName(url)) : undefined;
      const request = singleRequest(socketAddress(url), tls, { path, timeout: proxyLimits.connectMs });
      const response = await new Promise<IncomingMessage>((resolve, reject) => {
        request.on("error", reject).once("response", resolve).end();
      });
      return text(response);
    },
  };
}
