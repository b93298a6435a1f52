/** Connections that add nothing to a call: no retry, no back-off and no failover. */
import { Agent, request } from "node:https";
import { text } from "node:stream/consumers";
import type { SecureContext } from "node:tls";
import type { MethodPath } from "../../src/gen/descriptors.js";
import type { GrpcChannel } from "../../src/http2/client/client.js";
import { openChannel } from "../../test/support/clients/open-channel.js";
import { responseTo } from "../../test/support/clients/response-to.js";

const host = "127.0.0.1";
/** As in etcd's client for Go by default, no pings are sent. */
const neverMs = 24 * 3_600_000;

export interface Target {
  readonly port: number;
  readonly secureContext: SecureContext;
}

/** Connects again when it is used after the server has closed it. */
export class PlainConnection {
  private channel: GrpcChannel | undefined;
  private connecting: Promise<GrpcChannel> | undefined;
  private replaced = 0;
  private isClosed = false;

  constructor(readonly target: Target) {}

  /** How often the server has closed it. */
  get losses(): number {
    return this.replaced + (this.channel?.closed ? 1 : 0);
  }

  async open(): Promise<GrpcChannel> {
    if (this.channel?.closed === false) return this.channel;
    if (this.isClosed) throw new Error("the connection was closed by the client");
    this.connecting ??= this.connect().finally(() => {
      this.connecting = undefined;
    });
    return this.connecting;
  }

  async call(
    path: MethodPath,
    message: Uint8Array | readonly Uint8Array[],
    timeoutMs: number | undefined,
  ): Promise<Uint8Array> {
    return (await this.open()).unary(path, message, { timeoutMs, metadata: {} });
  }

  close(): void {
    this.isClosed = true;
    this.channel?.close();
  }

  private async connect(): Promise<GrpcChannel> {
    const { port, secureContext } = this.target;
    const channel = await openChannel(`${host}:${port}`, {
      ...{ tls: { secureContext }, receiveBytesMax: 2 ** 30 },
      ...{ keepaliveIntervalMs: neverMs, keepaliveTimeoutMs: neverMs },
    });
    this.replaced = this.losses;
    this.channel = channel;
    if (this.isClosed) channel.close();
    return channel;
  }
}

export function lossesOf(connections: readonly PlainConnection[]): number {
  return connections.reduce((sum, { losses }) => sum + losses, 0);
}

/** HTTP/1.1 needs a connection for each running call, and closes it to cancel the call. */
export class JsonPool {
  private readonly agent = new Agent({ keepAlive: true, maxSockets: 1_000, maxFreeSockets: 1_000 });

  /** Rejects with the server's message. */
  async post(target: Target, path: string, body: string, timeoutMs: number | undefined): Promise<void> {
    const signal = timeoutMs === undefined ? undefined : AbortSignal.timeout(timeoutMs);
    const sent = request({ host, ...target, path, method: "POST", agent: this.agent, signal });
    const response = await responseTo(sent.end(body));
    const answer = await text(response);
    if (response.statusCode !== 200) throw new Error(/"message":\s*"([^"]*)"/.exec(answer)?.[1] ?? answer);
  }

  close(): void {
    this.agent.destroy();
  }
}
