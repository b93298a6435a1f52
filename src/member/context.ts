/**
 * What exists before the parts of a member, and what each of them may use: ports, the core and its driver. A part that needs another part
 * imports it, so the imports show which one stands on which.
 */

import type { Logger } from "../base/logger.js";
import type { Random } from "../base/prng.js";
import type { ApplyObserver } from "../core/apply/applier.js";
import type { RequestTimes } from "../core/apply/request-times.js";
import type { LeaseMetrics } from "../core/lease/lease-metrics.js";
import type { MemberCore } from "../core/member/core.js";
import type { ChangeRefusal } from "../core/membership/change.js";
import type { Clock } from "../core/ports/clock.js";
import type { DiskHeadroom } from "../core/ports/disk-headroom.js";
import type { DurableLog } from "../core/ports/durable-log.js";
import type { AnswerOf, ClusterDirectory, PeerAsker, PeerRpc, RequestOf } from "../core/ports/peer-rpcs.js";
import type { Peer, PeerTransport } from "../core/ports/peer-transport.js";
import type { NextStores } from "../core/ports/snapshot-store.js";
import type { LoopPort } from "../loop/port.js";
import type { DataKind, MemoryPort } from "../memory/port.js";
import type { Driver } from "./driver.js";

export interface MemberPeers extends PeerTransport, PeerAsker {
  /** Peers whose link is up. */
  readonly activeCount: number;
  /** Works like `ask`, on a connection of its own, so that no link begins. */
  askUnlinked<Name extends PeerRpc>(
    peer: Peer,
    rpc: Name,
    request: RequestOf<Name>,
    timeoutMs: number,
  ): Promise<AnswerOf<Name>>;
}

/** The ports that parts use as they are. */
export interface SharedPorts {
  readonly memory: MemoryPort;
  readonly headroom: DiskHeadroom;
  readonly nextStores: NextStores;
  /** Saves writes that no cluster will have any more, in a file of the data directory with this name. Returns its path there. */
  readonly saveWrites: (name: string, lines: AsyncIterable<Uint8Array>) => Promise<string>;
  /** The reason why the memory has no room for more data of this kind; undefined if it has. Asked for each request that adds data. */
  readonly memoryShortage: (kind: DataKind) => string | undefined;
  /** Asks whichever process listens at a peer URL, outside of any link. Rejects if none answers. */
  readonly describeAt: (url: string) => Promise<ClusterDirectory>;
  readonly clock: Clock;
  readonly loop: LoopPort;
  /** Must give other numbers at each start. */
  readonly random: Random;
  readonly logger: Logger;
  /** Sends at once what was written to clients and other members in this turn of the event loop. */
  readonly flush: () => void;
  /** The disk failed, or an invariant broke: the process must stop. */
  readonly fail: (error: unknown) => void;
}

/** What a hash covers: the keys up to a revision, or the whole store. */
export type HashScope = "keys" | "store";

/** Where parts report their work. */
export interface Meters {
  readonly apply: ApplyObserver;
  readonly requestTimes: RequestTimes;
  readonly leaseMetrics: LeaseMetrics;
  hashed(what: HashScope, durationMs: number): void;
  /** This member, as the leader, refused to promote a learner. */
  promotionRefused(code: ChangeRefusal): void;
}

interface WholeContext extends SharedPorts, Meters {
  readonly core: MemberCore;
  readonly driver: Driver;
  readonly log: DurableLog;
  readonly peers: MemberPeers;
}

export type PartContext<Name extends keyof WholeContext = keyof WholeContext> = Pick<WholeContext, Name>;
