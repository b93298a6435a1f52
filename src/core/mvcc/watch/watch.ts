/** One watch: its keys, its options, and how far it has been served. */

import type { Revision } from "../../../base/brand.js";
import { type KeyInterval, type KeySpan, keyAlone } from "../../../base/collections/key-interval.js";
import { limits } from "../../../base/limits.js";
import type { EncodedEvents } from "./event-batch.js";
import type { LongEvents } from "./long-events.js";
import type { WatchOption } from "./watch-options.js";

/** An int64 chosen by the client or the server. It is a number if that is exact, because a bigint costs more. */
export type WatchId = number | bigint;

/** The watch id that means no watch or, in a progress notification, all watches of a stream. clientv3.InvalidWatchID. */
export const noWatchId = -1;

/** The fields of etcdserverpb.WatchCreateRequest. */
export interface WatchCreate extends KeySpan {
  /** 0: everything from now on. */
  readonly startRevision: Revision;
  /** 0: the server chooses an id. */
  readonly watchId: WatchId;
  /** A sum of `WatchOption` values. */
  readonly options: number;
}

/**
 * Where a watch is served from.
 * - live: it gets events as they are committed.
 * - catchUp: it is served from history.
 * - parked: it needs history, but the client of its stream is behind.
 * - ended: the server ended it (compaction). Its id stays in use until the client cancels it too.
 */
type WatchState = "live" | "catchUp" | "parked" | "ended";

/** The stream of a watch (watch-stream.ts), for the parts that serve the watch. */
export interface StreamOfWatch {
  /** True while the client does not keep up. */
  readonly behind: boolean;
  /** Watches that missed events and are not live yet. */
  lagging: number;
  readonly parked: Set<Watch>;
  /** Sends events. The stream must not be behind. */
  sendEvents(watch: Watch, events: EncodedEvents | LongEvents, revision: Revision): void;
  /** Reports that a compaction or a gap ended the watch. See `WatchOutlet.compacted`. */
  sendCompacted(watch: Watch, compactRevision: Revision, beforeGap: Revision): void;
}

export class Watch {
  state: WatchState = "ended";
  /** The group and slot in which an index holds the watch. The index sets both. */
  group: WatchGroup | undefined;
  slot = 0;
  /** True if no event was sent since the last periodic progress notification was due. */
  idle = true;
  /** Its client would resume after this revision: that of its last events, if it has got any. */
  told: Revision;

  constructor(
    readonly id: WatchId,
    readonly stream: StreamOfWatch,
    /** Key and range end as in KeySpan, in latin1. */
    readonly key: string,
    readonly rangeEnd: string,
    readonly options: number,
    readonly startRevision: Revision,
    /** The oldest revision that the watch may still need. For a live watch this is only a lower bound. */
    public next: Revision,
  ) {
    // Without a start revision, clientv3 resumes at the revision of the watch's creation, not after it.
    this.told = startRevision > 0 ? next - 1 : next - 2;
  }

  has(option: (typeof WatchOption)[keyof typeof WatchOption]): boolean {
    return (this.options & option) !== 0;
  }
}

export function watchedInterval({ key, rangeEnd }: Watch): KeyInterval {
  return rangeEnd === "" ? keyAlone(key) : { start: key, end: rangeEnd === "\0" ? undefined : rangeEnd };
}

export type WatchKeys = KeySpan | Pick<Watch, "key" | "rangeEnd">;

/** What a watch of these keys counts for in the account of its connection. */
export function watchMemoryBytes(keys: WatchKeys): number {
  // An empty key is kept as one zero byte.
  return limits.watchBytes + Math.max(keys.key.length, 1) + keys.rangeEnd.length + watchGapBytes(keys);
}

/** The gaps that shorter strings leave fit into what a full heap has left. */
const longKeyBytes = 16 * 1024;

/** The most that V8's figures leave out: a long string can leave as much of its page empty as it takes. */
export function watchGapBytes({ key, rangeEnd }: WatchKeys): number {
  const bytes = key.length + rangeEnd.length;
  return bytes < longKeyBytes ? 0 : bytes;
}

/** All watches of an index on the same key or range. */
export class WatchGroup {
  /**
   * Unordered: when a watch leaves, the last one takes its slot. Iterate from the end, so that watches may
   * leave meanwhile.
   */
  readonly watches: Watch[] = [];
  /** Number of the watches that want the pair before each write. */
  previousWanted = 0;

  constructor(
    readonly key: string,
    readonly rangeEnd: string,
  ) {}
}
