/**
 * The connections on which a proxy or a member forwards calls. New calls go to one member. They go to the next one when the connection to it is lost,
 * or when it answers that it cannot serve. Calls that are running stay where they are.
 */
import { atMost } from "../../../base/async/at-most.js";
import type { Logger } from "../../../base/logger.js";
import { pause } from "../../../base/timers.js";
import type { Clock } from "../../../core/ports/clock.js";
import type { GrpcChannel } from "../../../http2/client/client.js";
import { noConnection } from "../../../http2/rpc.js";

const caller = "api/cluster-link";

interface ClusterLinkOptions {
  /** Index of the endpoint to try first. */
  readonly first: number;
  /** Pause after no member was reached, ms. */
  readonly reconnectPauseMs: number;
}

export interface ClusterLinkDeps {
  readonly clock: Clock;
  /** Connects to the member with this address. Rejects if it cannot be reached. */
  readonly connect: (endpoint: string) => Promise<GrpcChannel>;
  readonly log: Logger;
}

export class ClusterLink {
  /** The channels, by endpoint. */
  private readonly channels = new Map<string, GrpcChannel>();
  /** Index of the endpoint for new calls. */
  private current: number;
  /** Endpoints that could not be reached at the last attempt. The log has each once. */
  private readonly unreachable = new Set<string>();
  private connecting: Promise<void> | undefined;
  /** Ends the wait of `reached`. */
  private round: Promise<void> = Promise.resolve();
  private closed = false;

  /** `endpoints` has at least one. */
  constructor(
    private endpoints: readonly string[],
    private readonly options: ClusterLinkOptions,
    private readonly deps: ClusterLinkDeps,
  ) {
    this.current = options.first;
  }

  /** The connection for a new call, if there is one now. */
  get channel(): GrpcChannel | undefined {
    const channel = this.channels.get(this.endpoint);
    return channel?.closed === false ? channel : undefined;
  }

  get endpoint(): string {
    return this.endpoints[this.current]!;
  }

  /**
   * Uses these members from now on. Connections to others close when their calls have ended. Returns false if the members are the
   * same as before.
   */
  setEndpoints(endpoints: readonly string[]): boolean {
    const { endpoint } = this;
    if (this.endpoints.join() === endpoints.join()) return false;
    this.endpoints = endpoints;
    this.current = Math.max(0, endpoints.indexOf(endpoint));
    for (const [known, channel] of this.channels) {
      if (endpoints.includes(known)) continue;
      this.channels.delete(known);
      channel.drain();
    }
    return true;
  }

  /** Waits for a connection. Errors: RpcStatus Unavailable after `waitMs`. */
  async connected(waitMs: number): Promise<GrpcChannel> {
    const { clock } = this.deps;
    const dueMs = clock.monotonicMs() + waitMs;
    for (;;) {
      const { channel } = this;
      if (channel !== undefined) return channel;
      const leftMs = dueMs - clock.monotonicMs();
      if (leftMs <= 0 || this.closed) throw noConnection;
      await atMost(leftMs, this.connectAndPause(), clock);
    }
  }

  /** Waits until each member was tried once, at most `waitMs`. Resolves with undefined if none was reached. */
  async reached(waitMs: number): Promise<GrpcChannel | undefined> {
    void this.connectAndPause();
    await atMost(waitMs, this.round, this.deps.clock);
    return this.channel;
  }

  /** False if no member was reached at the last attempt. The next one then begins, after the pause. */
  mayConnect(): boolean {
    if (this.channel !== undefined || this.endpoints.some((known) => !this.unreachable.has(known)))
      return true;
    void this.connectAndPause();
    return false;
  }

  /** The member of `channel` is unavailable: new calls go to the next one. */
  leave(channel: GrpcChannel): void {
    if (this.channels.get(this.endpoint) === channel) this.useNextEndpoint();
  }

  close(): void {
    this.closed = true;
    for (const channel of this.channels.values()) channel.close();
  }

  /** Works like `close`, but each connection stays until its calls have ended. */
  drain(): void {
    this.closed = true;
    for (const channel of this.channels.values()) channel.drain();
  }

  private connectAndPause(): Promise<void> {
    if (this.connecting !== undefined) return this.connecting;
    this.round = this.connect();
    this.connecting = this.round.then(async () => {
      if (this.channel === undefined && !this.closed)
        await pause(this.options.reconnectPauseMs, undefined, false);
      this.connecting = undefined;
    });
    return this.connecting;
  }

  private useNextEndpoint(): void {
    this.current = (this.current + 1) % this.endpoints.length;
  }

  /** Tries each member once, until one is reached. A call that still waits then begins again. */
  private async connect(): Promise<void> {
    let failures = 0;
    while (failures < this.endpoints.length && !this.closed && this.channel === undefined) {
      const { endpoint } = this;
      try {
        const channel = await this.deps.connect(endpoint);
        if (this.closed || !this.endpoints.includes(endpoint)) {
          channel.close();
          continue;
        }
        this.channels.set(endpoint, channel);
        this.unreachable.delete(endpoint);
        this.deps.log.info(caller, "connected to a member", { endpoint });
      } catch (error) {
        if (!this.unreachable.has(endpoint)) {
          this.deps.log.warn(caller, "failed to reach a member", { endpoint, error });
        }
        this.unreachable.add(endpoint);
        this.useNextEndpoint();
        failures++;
      }
    }
  }
}
