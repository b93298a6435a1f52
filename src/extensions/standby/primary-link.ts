/** The connection on which a member forwards calls to the primary. It has the TLS settings of replication, and never its user. */
import { parseEndpoint } from "../../client/connection/endpoint.js";
import { connectOptions, TlsSettings } from "../../client/connection/tls-settings.js";
import { clientLimits } from "../../client/limits.js";
import { connectGrpc, type GrpcChannel } from "../../http2/client/client.js";
import { Forwarder } from "../../net/api/routing/forwarder.js";
import type { ExtensionContext } from "../../server/extension.js";
import { standbyLimits } from "./limits.js";
import type { Forwarding } from "./routing-policy.js";
import type { StandbySettings } from "./settings.js";

/** A member closes a connection that pings more often than every 5 s. */
const keepalive = { keepaliveIntervalMs: 6_000, keepaliveTimeoutMs: 3_000, pingsOnlyInCalls: true };

export function forwardingOf(
  { connect: { tls }, forwards, checksClients }: StandbySettings,
  { clock, logger, timers }: ExtensionContext,
): Forwarding {
  let secure: TlsSettings | undefined;
  const connect = async (text: string): Promise<GrpcChannel> => {
    const { address, tls: wanted } = parseEndpoint(text);
    const isSecure = wanted === "required" || (wanted === "optional" && tls !== undefined);
    if (isSecure) secure ??= new TlsSettings(tls ?? {});
    return connectGrpc({
      ...address,
      ...keepalive,
      tls: isSecure
        ? connectOptions(secure!.get(), "path" in address ? "localhost" : address.host)
        : undefined,
      receiveBytesMax: clientLimits.clientReceiveBytesMax,
      connectTimeoutMs: standbyLimits.forwardConnectMsMax,
      holdsProcess: false,
    });
  };
  const options = { byCertificate: checksClients, patienceMs: standbyLimits.forwardPatienceMs, timers };
  return {
    target: new Forwarder(options, { clock, log: logger, connect, introduction: () => ({}) }),
    isOn: forwards,
    hasCertificate: tls?.().certPem !== undefined,
  };
}
