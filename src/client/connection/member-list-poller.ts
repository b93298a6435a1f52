/** Reads the member list from time to time, so that the client knows a new host before the old one is gone. */
import { pause, setTimeout, type Timer } from "../../base/timers.js";
import { ClusterDefinition } from "../../gen/etcdserver.js";
import { AuthError, type QuorateClientError } from "../errors.js";
import { clientLimits } from "../limits.js";
import type { ChannelSet } from "./channel.js";
import type { Connection } from "./connection.js";
import type { EndpointChannel, Transport } from "./endpoint-channel.js";
import { LearnedEndpoints } from "./learned-endpoints.js";
import { clientMethod } from "./method.js";

/** Declared as a write so that it is not repeated elsewhere: the next poll comes soon enough. */
const listMethod = { ...clientMethod(ClusterDefinition, "memberList", "write"), isBackground: true };

export class MemberListPoller {
  private readonly endpoints: LearnedEndpoints;
  private readonly stopping = new AbortController();
  /** The connections to learned endpoints at which the client's cluster has answered, and those that are being asked. */
  private readonly confirmations = new WeakMap<Transport, Promise<void> | "confirmed">();
  /** Undefined while the polls wait for the program's next call. */
  private timer: Timer | undefined;
  private waitMs: number = clientLimits.clientFirstMemberListMs;

  constructor(
    private readonly channels: Pick<ChannelSet, "configured" | "learn" | "leave">,
    private readonly connection: Pick<Connection, "unary">,
  ) {
    this.endpoints = new LearnedEndpoints(channels.configured);
  }

  /** Call this when the client has a connection. */
  start(): void {
    if (this.timer !== undefined || this.stopping.signal.aborted) return;
    this.timer = setTimeout(() => void this.poll(), this.waitMs).unref();
  }

  stop(): void {
    this.stopping.abort();
    clearTimeout(this.timer);
  }

  /**
   * Another cluster may have got the address of a former member. So each new connection to a learned endpoint must first show whose it is.
   * Undefined if the channel may carry calls. Otherwise choose a channel again when the promise has resolved. Errors: `AuthError`.
   */
  confirmation(channel: EndpointChannel): Promise<void> | undefined {
    if (this.channels.configured.includes(channel.endpoint)) return undefined;
    const transport = channel.grpc!;
    const known = this.confirmations.get(transport) ?? this.confirm(channel, transport);
    if (known === "confirmed") return undefined;
    this.confirmations.set(transport, known);
    return known;
  }

  private async confirm(channel: EndpointChannel, transport: Transport): Promise<void> {
    try {
      if (await this.read(channel.endpoint.name)) this.confirmations.set(transport, "confirmed");
      else this.channels.learn(this.endpoints.forget(channel.endpoint));
    } catch (error) {
      this.channels.leave(channel);
      // All members may refuse at once.
      await pause(clientLimits.clientRetryPauseMs);
      this.confirmations.delete(transport);
      if (error instanceof AuthError) throw error;
    }
  }

  private async poll(): Promise<void> {
    // Random by ±25 %, so that clients which connected together do not ask together.
    this.waitMs = clientLimits.clientMemberListMs * (0.75 + Math.random() / 2);
    const failure = await this.read(undefined).catch((error: QuorateClientError) => error);
    this.timer = undefined;
    // Repeated logins of an idle client with a wrong password would look like an attack.
    if (!(failure instanceof AuthError)) this.start();
  }

  /** Returns false if the list is that of a cluster which the client does not believe. */
  private async read(endpoint: string | undefined): Promise<boolean> {
    const options = { endpoint, signal: this.stopping.signal };
    const list = await this.connection.unary(listMethod, { linearizable: false }, options);
    const isBelieved = this.endpoints.update(list);
    this.channels.learn(this.endpoints.all);
    return isBelieved;
  }
}
