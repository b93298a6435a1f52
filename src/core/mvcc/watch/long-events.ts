/**
 * The events of one revision that is too large to keep in memory, such as the deletion of a million keys. They are read from the store
 * in parts, as fast as the client takes them.
 */
import type { Revision } from "../../../base/brand.js";
import { StoreError } from "../../../base/etcd/errors.js";
import { limits } from "../../../base/limits.js";
import type { RevisionHistory, RevisionRecord } from "../contract.js";
import type { Hold } from "../held-revisions.js";
import { encodeDeleted, storedKey, storedKeyBytes } from "../key-value.js";
import type { MvccStore } from "../store.js";
import { EncodedEvents, type Event, eventBytes, isFiltered, type WatchedWrite } from "./event-batch.js";
import { WatchOption } from "./watch-options.js";

export interface LongSource {
  readonly store: MvccStore;
  readonly history: RevisionHistory;
  readonly readable: boolean;
}

/** As in `Watch`. */
interface WatchedKeys {
  readonly key: string;
  readonly rangeEnd: string;
}

/** Stands for an `EventBatch` with the revision `main`. */
export class LongBatch {
  readonly firstRevision: Revision;
  readonly lastRevision: Revision;

  constructor(
    private readonly source: () => LongSource,
    private readonly group: WatchedKeys,
    main: Revision,
  ) {
    this.firstRevision = main;
    this.lastRevision = main;
  }

  eventsFor(_next: Revision, options: number): LongEvents {
    return new LongEvents(this.source, this.group, this.firstRevision, options);
  }
}

/** A cursor. Whoever gets it must `close` it: until then, a compaction keeps what it reads. */
export class LongEvents {
  /** The next write of the revision; undefined after the last one. */
  private sub: number | undefined = 0;
  private readonly store: MvccStore;
  private readonly hold: Hold;
  private readonly withPrevious: boolean;

  constructor(
    private readonly source: () => LongSource,
    private readonly keys: WatchedKeys,
    private readonly main: Revision,
    private readonly options: number,
  ) {
    this.store = source().store;
    const { held, compactedRevision } = this.store;
    this.withPrevious = (options & WatchOption.PrevKv) !== 0 && main > compactedRevision;
    this.hold = held.hold(Math.max(main - 1, compactedRevision));
  }

  get isDone(): boolean {
    return this.sub === undefined;
  }

  /** Reads the next events, which may be none. Errors: Unavailable if the store is replaced, or a compaction has not waited any longer. */
  next(): EncodedEvents {
    const { store, history, readable } = this.source();
    if (!readable || !store.held.isHeld(this.hold)) throw overtaken();
    const events: Event[] = [];
    const from = this.sub ?? Number.POSITIVE_INFINITY;
    const loadedBytesMax = store.log.loadedBytes + limits.sliceLoadedBytesMax;
    let bytes = 0;
    this.sub = undefined;
    const visit = (record: RevisionRecord): boolean => {
      if (record.main !== this.main) return false;
      if (record.sub < from) return true;
      const isFull = bytes >= limits.watchSliceBytes || store.log.loadedBytes > loadedBytesMax;
      if (record.sub > from && (isFull || record.sub - from >= limits.sliceKeysMax)) {
        this.sub = record.sub;
        return false;
      }
      const event = this.eventOf(record);
      if (event === undefined) return true;
      events.push(event);
      bytes += eventBytes(event);
      return true;
    };
    if (Number.isFinite(from)) history.walk(this.main, visit, from);
    return new EncodedEvents(events);
  }

  /** The same events come again. */
  rewind(): void {
    this.sub = 0;
  }

  close(): void {
    this.store.held.release(this.hold);
  }

  private eventOf(record: RevisionRecord): Event | undefined {
    const key = storedKey(record.keyValue);
    const { key: first, rangeEnd } = this.keys;
    const isWatched = rangeEnd === "" ? key === first : key >= first && (rangeEnd === "\0" || key < rangeEnd);
    if (!isWatched) return undefined;
    const write = writeOf(record, key);
    if (isFiltered(write, this.options)) return undefined;
    const previous = this.withPrevious ? pairBefore(this.store, write) : undefined;
    return { kind: write.kind, pair: write.keyValue, previous };
  }
}

/** A stored tombstone contains only the key. Its event also names the revision. */
export function writeOf({ tombstone, keyValue, main }: RevisionRecord, key: string): WatchedWrite {
  if (!tombstone) return { kind: "put", key, keyValue, main };
  return { kind: "delete", key, keyValue: encodeDeleted(storedKeyBytes(keyValue), main), main };
}

/** Returns the pair as a read at the revision before the write would. That revision must still be in the store. */
export function pairBefore(store: MvccStore, { key, main }: WatchedWrite): Uint8Array | undefined {
  const previous = store.index.get(key, main - 1);
  return previous === undefined ? undefined : store.log.read(previous.main, previous.sub);
}

/** The client watches again, and then learns what has happened. */
function overtaken(): StoreError {
  const text = "etcdserver: the events were compacted or replaced while they were sent";
  return new StoreError({ code: "Other", status: "Unavailable", text });
}
