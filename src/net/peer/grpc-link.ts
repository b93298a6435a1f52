/** The link to a member that has the gRPC service: two lanes for messages, and further calls on their connections. */
import type { Counter } from "../../base/etcd/metrics.js";
import type { AnswerOf, PeerRpc, RequestOf } from "../../core/ports/peer-rpcs.js";
import type { StoreSnapshot } from "../../core/ports/revision-store.js";
import type { Message, SnapshotMessage } from "../../core/raft/message.js";
import { encodeParts } from "../../core/raft/message-codec.js";
import { askAt, askThrough, connectToAny } from "./ask.js";
import { Lane, type LaneDeps, type PeerCall, type PeerChannel } from "./lane.js";
import type { Link } from "./link.js";
import { introductionMetadata, type LaneName } from "./metadata.js";
import { streamSnapshot } from "./snapshots.js";

export class GrpcLink implements Link {
  private readonly lanes: Readonly<Record<LaneName, Lane>>;
  private readonly sent: Counter;
  private readonly sendFailures: Counter;

  constructor(private readonly deps: Omit<LaneDeps, "sent" | "received">) {
    const { metrics, peer } = deps;
    this.sent = metrics.counter("etcd_network_peer_sent_bytes_total", peer);
    this.sendFailures = metrics.counter("etcd_network_peer_sent_failures_total", peer);
    const received = metrics.counter("etcd_network_peer_received_bytes_total", peer);
    const laneDeps = { ...deps, sent: this.sent, received };
    this.lanes = { short: new Lane("short", laneDeps), long: new Lane("long", laneDeps) };
  }

  get active(): boolean {
    return this.lanes.short.isOpen && this.lanes.long.isOpen;
  }

  get isCalled(): boolean {
    return this.lanes.short.isCalled || this.lanes.long.isCalled;
  }

  get carriesEntries(): boolean {
    return this.lanes.long.isReliable;
  }

  /** See `PeerState.isUncallable`. */
  get isUncallable(): boolean {
    return this.active && this.lanes.short.channel === undefined;
  }

  get leaseExtensionMs(): number | undefined {
    return this.lanes.short.leaseExtensionMs;
  }

  get program(): "quorate" | undefined {
    return this.active ? "quorate" : undefined;
  }

  /** False if the peer is known to take no part in relaying. */
  get mayRelay(): boolean {
    return this.lanes.short.relays !== false;
  }

  /** Undefined unless this member's own connection stands, and the peer takes part in relaying. */
  relayChannel(name: LaneName): PeerChannel | undefined {
    const { relays, channel } = this.lanes[name];
    return relays === true ? channel : undefined;
  }

  /** The peer has made its call for messages. */
  attach(lane: LaneName, call: PeerCall): void {
    this.lanes[lane].attach(call);
    this.deps.events.changed();
  }

  detach(lane: LaneName, call: PeerCall): void {
    this.lanes[lane].detach(call);
    this.deps.events.changed();
  }

  send(message: Message): void {
    const lane = this.lanes[laneOf(message)];
    if (lane.isOpen && lane.send(encodeParts(message))) return;
    this.sendFailures.add();
    // A full lane still delivers what waits in it. Raft would send all that again, at each response of the peer.
    if (!lane.isOpen) this.deps.events.unreachable();
  }

  async deliver(message: SnapshotMessage, snapshot: StoreSnapshot): Promise<void> {
    const { introduction, clock, urls, connect } = this.deps;
    const sending = { metadata: introductionMetadata(introduction), clock, sent: this.sent };
    const { channel } = this.lanes.long;
    if (channel !== undefined) return streamSnapshot(message, snapshot, { ...sending, channel });
    // The peer has called first. The next attempt to call it may be a second away.
    const own = await connectToAny(urls(), connect);
    try {
      await streamSnapshot(message, snapshot, { ...sending, channel: own });
    } finally {
      own.close();
    }
  }

  async ask<Name extends PeerRpc>(
    rpc: Name,
    request: RequestOf<Name>,
    timeoutMs: number,
  ): Promise<AnswerOf<Name>> {
    const asking = { timeoutMs, metadata: introductionMetadata(this.deps.introduction) };
    const { channel } = this.lanes.short;
    if (channel !== undefined) return askThrough(channel, rpc, request, asking);
    return askAt(this.deps.urls(), rpc, request, { ...asking, connect: this.deps.connect });
  }

  wake(): void {
    this.lanes.short.wake();
    this.lanes.long.wake();
  }

  close(): void {
    this.lanes.short.close();
    this.lanes.long.close();
  }
}

/** Only these messages have entries. */
export function laneOf({ type }: Message): LaneName {
  return type === "MsgApp" || type === "MsgProp" ? "long" : "short";
}
