/** The link to a peer through a relay: the calls of a direct link, each inside a call `Relay` (relay-service.ts). */
import type { MemberId } from "../../base/brand.js";
import type { AnswerOf, PeerRpc, RequestOf } from "../../core/ports/peer-rpcs.js";
import type { StoreSnapshot } from "../../core/ports/revision-store.js";
import type { Message, SnapshotMessage } from "../../core/raft/message.js";
import { encodeParts, type MessageParts } from "../../core/raft/message-codec.js";
import { Reply } from "../../gen/peer.js";
import type { GrpcClientStream } from "../../http2/client/client.js";
import { askThrough } from "./ask.js";
import { laneOf } from "./grpc-link.js";
import { checkAccepted, type PeerChannel, raftPath } from "./lane.js";
import type { Carrier, LinkDeps } from "./link.js";
import { introductionMetadata, type LaneName, relayMetadata } from "./metadata.js";
import { Outlet } from "./outlet.js";
import { relayPath } from "./relay-service.js";
import { streamSnapshot } from "./snapshots.js";

/** Makes calls through the relay at the other end of `channel`. */
export function throughRelay(channel: PeerChannel, lane: LaneName): PeerChannel {
  return {
    openStream: (path, metadata, ...rest) =>
      channel.openStream(relayPath, relayMetadata(metadata, path, lane), ...rest),
    unary: (path, message, options) =>
      channel.unary(relayPath, message, {
        ...options,
        metadata: relayMetadata(options.metadata, path, lane),
      }),
  };
}

interface RelayedLinkDeps
  extends Pick<LinkDeps, "peer" | "introduction" | "clock" | "metrics" | "meet" | "pool"> {
  readonly channels: Readonly<Record<LaneName, PeerChannel>>;
  /** A call for messages has ended, or the relay stops. Not called after `close`. */
  readonly broke: () => void;
}

export class RelayedLink implements Carrier {
  private readonly lanes: Readonly<Record<LaneName, { readonly outlet: Outlet; stream: GrpcClientStream }>>;
  /** True once the peer has accepted the call for entries. Until then, the connection to the relay may still turn out to be broken. */
  carriesEntries = false;
  private isClosed = false;

  constructor(
    readonly relay: MemberId,
    private readonly deps: RelayedLinkDeps,
  ) {
    this.lanes = { short: this.open("short"), long: this.open("long") };
  }

  send(message: Message): void {
    const { metrics, peer } = this.deps;
    if (this.lanes[laneOf(message)].outlet.send(encodeParts(message))) return;
    metrics.counter("etcd_network_peer_sent_failures_total", peer).add();
  }

  deliver(message: SnapshotMessage, snapshot: StoreSnapshot): Promise<void> {
    const { introduction, clock, channels } = this.deps;
    const metadata = introductionMetadata(introduction);
    return streamSnapshot(message, snapshot, { channel: channels.long, metadata, clock, sent: this.sent });
  }

  ask<Name extends PeerRpc>(rpc: Name, request: RequestOf<Name>, timeoutMs: number): Promise<AnswerOf<Name>> {
    const { introduction, channels } = this.deps;
    return askThrough(channels.short, rpc, request, {
      timeoutMs,
      metadata: introductionMetadata(introduction),
    });
  }

  /** What was written still arrives. */
  close(): void {
    this.isClosed = true;
    for (const { stream } of Object.values(this.lanes)) stream.end();
  }

  private get sent() {
    return this.deps.metrics.counter("etcd_network_peer_sent_bytes_total", this.deps.peer);
  }

  private open(lane: LaneName) {
    const { introduction, channels, meet, broke } = this.deps;
    /** Messages wait here, within the outlet's bound, until the peer has shown that its data belong to this cluster. */
    let held: MessageParts[] | undefined = [];
    const outlet = new Outlet(
      (message) => {
        if (held === undefined) return stream.write(message);
        held.push(message);
        return false;
      },
      this.sent,
      this.deps.pool,
    );
    const stream: GrpcClientStream = channels[lane].openStream(raftPath, introductionMetadata(introduction), {
      onMessage: (bytes) => {
        if (this.isClosed) return;
        const reply = Reply.decode(bytes);
        if (reply.content?.$case === "relayStops") return broke();
        if (held === undefined) return;
        checkAccepted(reply, meet);
        for (const message of held) stream.write(message);
        held = undefined;
        this.carriesEntries ||= lane === "long";
        outlet.drained();
      },
      onDrain: () => outlet.drained(),
      onEnd: () => {
        if (!this.isClosed) broke();
      },
    });
    return { outlet, stream };
  }
}
