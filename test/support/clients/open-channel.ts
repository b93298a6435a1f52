/** Connections to gRPC servers on this machine. */
import { connectGrpc, type GrpcChannel, type GrpcChannelSettings } from "../../../src/http2/client/client.js";
import { patienceMs } from "../patience.js";

/** The options of a call. */
export const noDeadline = { timeoutMs: undefined, metadata: {} } as const;

export function openChannel(
  endpoint: string,
  settings: Partial<GrpcChannelSettings> = {},
): Promise<GrpcChannel> {
  const { hostname: host, port } = new URL(`http://${endpoint}`);
  return connectGrpc({
    ...{ host, port: Number(port), tls: undefined, receiveBytesMax: 1 << 26, connectTimeoutMs: patienceMs },
    ...{ keepaliveIntervalMs: patienceMs, keepaliveTimeoutMs: patienceMs },
    ...settings,
  });
}
