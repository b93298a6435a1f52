/** Reads the member list from time to time, so that the client knows a new host before the old one is gone. */
import { setTimeout, type Timer } from "../../base/timers.js";
import { ClusterDefinition } from "../../gen/etcdserver.js";
import { AuthError, QuorateClientError } from "../errors.js";
import { clientLimits } from "../limits.js";
import type { ChannelSet } from "./channel.js";
import type { Connection } from "./connection.js";
import type { Transport } from "./endpoint-channel.js";
import { LearnedEndpoints } from "./learned-endpoints.js";
import { clientMethod } from "./method.js";

/** Declared as a write so that it is not retried: the next poll comes soon enough. */
const listMethod = { ...clientMethod(ClusterDefinition, "memberList", "write"), isBackground: true };

export class MemberListPoller {
  private readonly endpoints: LearnedEndpoints;
  private readonly stopping = new AbortController();
  /** The connection that is polled. A client without one is idle or cut off, and its next call makes one. */
  private transport: Transport | undefined;
  private timer: Timer | undefined;

  constructor(
    private readonly channels: Pick<ChannelSet, "configured" | "inUse" | "learn">,
    private readonly connection: Pick<Connection, "unary">,
  ) {
    this.endpoints = new LearnedEndpoints(channels.configured);
  }

  /** Call this when the client may have a new connection. */
  check(): void {
    const { grpc } = this.channels.inUse;
    if (grpc === this.transport) return;
    this.transport = grpc;
    this.pollAfter(clientLimits.clientFirstMemberListMs);
  }

  stop(): void {
    this.stopping.abort();
    clearTimeout(this.timer);
  }

  private pollAfter(waitMs: number): void {
    clearTimeout(this.timer);
    if (!this.stopping.signal.aborted) this.timer = setTimeout(() => void this.poll(), waitMs).unref();
  }

  private async poll(): Promise<void> {
    const { endpoint, isReady } = this.channels.inUse;
    if (!isReady) return;
    try {
      const options = { endpoint: endpoint.name, signal: this.stopping.signal };
      this.endpoints.update(await this.connection.unary(listMethod, { linearizable: false }, options));
      this.channels.learn(this.endpoints.all);
    } catch (error) {
      if (!(error instanceof QuorateClientError)) throw error;
      // Repeated logins with a wrong password would look like an attack.
      if (error instanceof AuthError) return;
    }
    // Random by ±25 %, so that clients which connected together do not ask together.
    this.pollAfter(clientLimits.clientMemberListMs * (0.75 + Math.random() / 2));
  }
}
