/**
 * The events of one revision that is too large for memory or for one step, such as the deletion of a million keys. They are read from
 * the store in parts, as fast as the client takes them.
 */

import type { Wait } from "../../../base/async/steps.js";
import type { Revision } from "../../../base/brand.js";
import { copyPooledBytes } from "../../../base/bytes.js";
import { StoreError } from "../../../base/etcd/errors.js";
import { limits } from "../../../base/limits.js";
import type { RevisionHistory, RevisionId, RevisionRecord } from "../contract.js";
import { encodeDeleted, storedKey, storedKeyBytes } from "../key-value.js";
import type { Hold } from "../range/held-revisions.js";
import type { MvccStore } from "../store.js";
import { EncodedEvents, type Event, eventBytes, isFiltered, type WatchedWrite } from "./event-batch.js";
import { WatchOption } from "./watch-options.js";

interface LongSource {
  readonly store: MvccStore;
  readonly history: RevisionHistory;
  readonly readable: boolean;
}

/** The keys of a watch, with the same fields as in `Watch`. */
interface WatchedKeys {
  readonly key: string;
  readonly rangeEnd: string;
}

interface LongRevision {
  readonly main: Revision;
  /** Number of its writes in the history, watched or not. */
  readonly writes: number;
}

/** Stands for an `EventBatch` with one revision. */
export class LongBatch {
  readonly firstRevision: Revision;
  readonly lastRevision: Revision;

  constructor(
    private readonly source: () => LongSource,
    private readonly group: WatchedKeys,
    private readonly revision: LongRevision,
  ) {
    this.firstRevision = revision.main;
    this.lastRevision = revision.main;
  }

  eventsFor(_next: Revision, options: number): LongEvents {
    return new LongEvents(this.source, this.group, this.revision, options);
  }
}

/** A cursor. Whoever gets it must `close` it: until then, a compaction keeps what it reads. */
export class LongEvents {
  /** The next write of the revision; undefined after the last one. */
  private sub: number | undefined = 0;
  /** Writes of the revision that are still to come. */
  private writesLeft = 0;
  private readonly store: MvccStore;
  private readonly hold: Hold;
  private readonly withPrevious: boolean;
  private fetch: Wait | undefined;
  /** The write for whose previous pair a part has last ended. If that is still missing then, it is read without a fetch. */
  private fetchedSub = -1;

  constructor(
    private readonly source: () => LongSource,
    private readonly keys: WatchedKeys,
    private readonly revision: LongRevision,
    private readonly options: number,
  ) {
    this.store = source().store;
    const { held, compactedRevision } = this.store;
    const { main } = revision;
    this.withPrevious = (options & WatchOption.PrevKv) !== 0 && main > compactedRevision;
    // A live watch may get a revision that a compaction of the same turn has passed. That compaction has freed nothing yet.
    this.hold = held.hold(this.withPrevious ? main - 1 : main, { yieldsIfStalled: true });
    this.rewind();
  }

  /** What to wait for before `next`, which otherwise blocks on the disk. */
  get waitsFor(): Wait | undefined {
    return this.fetch?.isOver === false ? this.fetch : undefined;
  }

  get isDone(): boolean {
    return this.sub === undefined;
  }

  /**
   * Reads the next events, which may be none. Errors: Unavailable if the store is replaced, a compaction has not waited any longer, or
   * a write of the revision is missing.
   */
  next(): EncodedEvents {
    const { store, history, readable } = this.source();
    if (!readable || !store.held.renew(this.hold)) throw overtakenError();
    const events: Event[] = [];
    let bytes = 0;
    let isMissing = false;
    const from = this.sub;
    const { next, passed } = this.walk(history, (record, write) => {
      if (bytes >= limits.watchSliceBytes) return false;
      const before = this.revisionBefore(write);
      isMissing =
        before !== undefined &&
        record.sub !== this.fetchedSub &&
        !store.log.isInMemory(before.main, before.sub);
      if (isMissing) return false;
      const previous = before && store.log.read(before.main, before.sub);
      events.push({ kind: write.kind, pair: write.keyValue, previous });
      bytes += eventBytes(events.at(-1)!);
      return true;
    });
    this.writesLeft -= passed;
    if (next === undefined && this.writesLeft !== 0) throw overtakenError();
    this.sub = next;
    // A part that has not advanced has just walked these writes.
    const writes = this.sub === from ? undefined : this.fetchWrites(history);
    this.fetch = writes ?? (isMissing ? this.fetchPrevious(history) : undefined);
    return new EncodedEvents(events);
  }

  /** The same events come again. */
  rewind(): void {
    const { history, readable } = this.source();
    this.sub = 0;
    this.writesLeft = this.revision.writes;
    this.fetchedSub = -1;
    this.fetch = readable ? this.fetchWrites(history) : undefined;
  }

  close(): void {
    this.store.held.release(this.hold);
  }

  /**
   * Visits the watched writes of one slice. `next`: the write that was refused or not reached; undefined after the last one. `passed`: the
   * number of writes before it in this slice.
   */
  private walk(
    history: RevisionHistory,
    visit: (record: RevisionRecord, write: WatchedWrite) => boolean,
  ): { readonly next: number | undefined; readonly passed: number } {
    const from = this.sub;
    if (from === undefined) return { next: undefined, passed: 0 };
    const { main } = this.revision;
    let next: number | undefined;
    let passed = 0;
    let bytes = 0;
    const visitRecord = (record: RevisionRecord): boolean => {
      if (record.main !== main) return false;
      if (record.sub < from) return true;
      const isFull = bytes >= limits.watchSliceBytes || record.sub - from >= limits.sliceKeysMax;
      bytes += record.keyValue.length;
      const write = this.watchedWrite(record);
      if (isFull || (write !== undefined && !visit(record, write))) next = record.sub;
      else passed++;
      return next === undefined;
    };
    history.walk(main, visitRecord, from);
    return { next, passed };
  }

  private fetchWrites(history: RevisionHistory): Wait | undefined {
    const { revision, sub } = this;
    return sub === undefined ? undefined : history.fetchHistory(revision.main, limits.watchSliceBytes, sub);
  }

  private fetchPrevious(history: RevisionHistory): Wait {
    const fetch = this.store.log.fetch("client");
    this.fetchedSub = this.sub!;
    this.walk(history, (_record, write) => {
      const before = this.revisionBefore(write);
      if (before !== undefined) fetch.add(before.main, before.sub);
      return !fetch.isFull;
    });
    return fetch;
  }

  private revisionBefore({ key }: WatchedWrite): RevisionId | undefined {
    return this.withPrevious ? this.store.index.get(key, this.revision.main - 1) : undefined;
  }

  private watchedWrite(record: RevisionRecord): WatchedWrite | undefined {
    const key = storedKey(record.keyValue);
    const { key: first, rangeEnd } = this.keys;
    const isWatched = rangeEnd === "" ? key === first : key >= first && (rangeEnd === "\0" || key < rangeEnd);
    if (!isWatched) return undefined;
    const write = writeOf(record, key);
    return isFiltered(write, this.options) ? undefined : write;
  }
}

/** A stored tombstone contains only the key. Its event also names the revision. */
export function writeOf(
  { tombstone, keyValue, main, isBorrowed }: RevisionRecord,
  key: string,
): WatchedWrite {
  if (!tombstone)
    return { kind: "put", key, keyValue: isBorrowed ? copyPooledBytes(keyValue) : keyValue, main };
  return { kind: "delete", key, keyValue: encodeDeleted(storedKeyBytes(keyValue), main), main };
}

/** The client watches again, and then learns what has happened. */
export function overtakenError(): StoreError {
  const text = "etcdserver: the events were compacted or replaced while they were sent";
  return new StoreError({ code: "Other", status: "Unavailable", text });
}
