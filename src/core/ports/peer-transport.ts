/** How a member reaches the others. Messages may be lost, doubled or reordered; Raft does not mind. */
import type { MemberId } from "../../base/brand.js";
import { ownFeatureVersion } from "../apply/own-requests.js";
import type { Message, SnapshotMessage } from "../raft/message.js";
import type { StoreSnapshot } from "./revision-store.js";
import type { ReceivedSnapshot } from "./snapshot-store.js";

export interface Peer {
  readonly id: MemberId;
  readonly urls: readonly string[];
}

/** What comes back to the member from the links. */
export interface PeerEvents {
  message(message: Message): void;
  /** A snapshot message whose snapshot arrived whole and verified. The member installs or discards it. */
  snapshot(message: SnapshotMessage, snapshot: ReceivedSnapshot): Promise<void> | void;
  /** The link to `peer` broke, or its queue was full: raft probes it before it sends more. */
  unreachable(peer: MemberId): void;
  /** The process of `peer` has probably ended: its connections closed, and its port refuses new ones, and no relay reaches it. */
  gone(peer: MemberId): void;
  /** The process at this URL of `peer` says that this member was removed. It may belong to another cluster. */
  removed(peer: MemberId, url: string): void;
  /** A peer has found another process with this member's data at its stored peer URL. */
  twin(): void;
  /** Called after a freeze of this member, once it is known again which links carry entries. */
  resumed(): void;
}

export interface LinkProblem {
  readonly reason: string;
  /** The peer is there, and the two do not belong together. */
  readonly isRefusal: boolean;
  /** One of the two refuses the TLS connection, so the peer runs. */
  readonly isTlsFailure?: boolean;
}

export type PeerProgram = "etcd" | "quorate";

/** What this member knows about a member at one moment. */
export interface PeerState {
  /** True if the link is up, directly or through a relay. */
  readonly isActive: boolean;
  /** The member that relays the messages, because the direct link is broken. Absent otherwise. */
  readonly relay?: MemberId | undefined;
  /** The members to which this one relays the peer's messages. Absent if there are none. */
  readonly relayedTo?: readonly MemberId[] | undefined;
  /** True if messages are overdue, and no route answers a probe (core/health/peer-route.ts). Absent otherwise. */
  readonly isStalled?: true | undefined;
  /** True if the link is up only by the peer's own calls, because this member cannot call it. Absent otherwise. */
  readonly isUncallable?: true | undefined;
  /** True while the peer has a direct connection of its own to this member. Absent otherwise. */
  readonly isCalled?: true | undefined;
  /** The URLs that a second process with the peer's data advertises, while that one calls. Absent otherwise. */
  readonly twinUrls?: readonly string[] | undefined;
  /** How long the link has stood; 0 if it is down. */
  readonly activeMs: number;
  /** Why the direct link is down. Absent while it is up, or nothing has failed yet. */
  readonly problem?: LinkProblem | undefined;
  /** How long the peer last took to answer an RPC that needs no disk, ms. Absent until it has answered one. */
  readonly roundTripMs?: number | undefined;
  /** What the peer adds to each lease as a new leader (member/renewal-window.ts). Absent without a direct link, and for etcd. */
  readonly leaseExtensionMs?: number | undefined;
  /** How far the peer's clock is ahead of the own one, at least; below 0 if it is behind. Absent if it was not compared. */
  readonly clockAheadMs?: number | undefined;
  /** Known from the protocol in which the peer answers. Absent while it does not. */
  readonly program?: PeerProgram | undefined;
  /** What the peer's release knows of the log (apply/own-requests.ts). Absent while it does not answer. */
  readonly featureVersion?: number | undefined;
}

export const withoutLink: PeerState = { isActive: false, activeMs: 0 };

/** A member always reaches itself, so rules about all members need no exception for it. */
export const thisMember: PeerState = {
  isActive: true,
  activeMs: Number.POSITIVE_INFINITY,
  program: "quorate",
  featureVersion: ownFeatureVersion,
};

export interface PeerTransport {
  /** Replaces the set of peers; links to those that left are closed, new ones are dialed with backoff. */
  setPeers(peers: readonly Peer[]): void;
  /** Queues messages, each for `message.to`. Bounded (limits.peerQueue…): what does not fit is dropped and reported. */
  send(messages: readonly Message[]): void;
  /** False while a message with entries for this member would be dropped for lack of a connection. True for the own id. */
  carriesEntries(id: MemberId): boolean;
  /**
   * Streams `snapshot` beside the snapshot message; closes the snapshot at the end, whatever happens. Resolves with true if the peer works on it,
   * and never rejects. If the message has data, these are the id under which the peer keeps the snapshot (`NextStores`).
   */
  sendSnapshot(message: SnapshotMessage, snapshot: StoreSnapshot): Promise<boolean>;
  /** A heartbeat interval has passed. `nowMs`: on the monotonic clock. */
  tick(nowMs: number): void;
  /** `thisMember` for the own id. */
  about(id: MemberId): PeerState;
  close(): Promise<void>;
}
