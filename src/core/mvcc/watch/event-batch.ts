/**
 * The writes to the keys of some watches, in one or more whole revisions, encoded as events. Watches with the
 * same options share the bytes, which are made when the first of them needs them.
 *
 * An event (mvccpb.Event, field 11 of a WatchResponse) has three fields: type 1 (absent for a put, 1 for a
 * delete), kv 2, prev_kv 3.
 */
import { assert } from "../../../base/assert.js";
import type { Revision } from "../../../base/brand.js";
import { limits } from "../../../base/limits.js";
import { PartWriter } from "../../../base/protobuf/part-writer.js";
import { varintSize } from "../../../base/protobuf/protowire.js";
import type { BufferPool } from "../../../memory/port.js";
import { WatchOption } from "./watch-options.js";

export interface WatchedWrite {
  readonly kind: "put" | "delete";
  /** The key in latin1. */
  readonly key: string;
  /** Protobuf bytes of the event's pair. Shared. */
  readonly keyValue: Uint8Array;
  readonly main: Revision;
}

export interface Event {
  readonly kind: "put" | "delete";
  readonly pair: Uint8Array;
  readonly previous: Uint8Array | undefined;
}

const eventsField = 11;
const pairField = 2;
const previousField = 3;

/** Encoded events of whole revisions: repeated field 11 of a WatchResponse. */
export class EncodedEvents {
  readonly parts: readonly Uint8Array[];
  readonly bytes: number;

  /** With `pool`, the parts may be sent only once, because the transport gives their memory back. */
  constructor(
    private readonly events: readonly Event[],
    pool?: BufferPool,
  ) {
    this.bytes = events.reduce((sum, event) => sum + eventBytes(event), 0);
    this.parts = encode(events, this.bytes, pool);
  }

  get count(): number {
    return this.events.length;
  }

  /** The same events in fragments of less than `bytesMax` each. An event that is larger is a fragment by itself. */
  split(bytesMax: number): readonly EncodedEvents[] {
    const fragments: Event[][] = [];
    let bytes = bytesMax;
    for (const event of this.events) {
      const size = eventBytes(event);
      if (bytes + size >= bytesMax) {
        fragments.push([]);
        bytes = 0;
      }
      fragments.at(-1)!.push(event);
      bytes += size;
    }
    return fragments.map((events) => new EncodedEvents(events));
  }
}

export class EventBatch {
  readonly firstRevision: Revision;
  readonly lastRevision: Revision;
  /**
   * The key combines first revision and options. There are few entries, because most watches of a group need
   * the same revisions.
   */
  private readonly encoded = new Map<number, EncodedEvents | undefined>();

  /** `writes` are in order and contain whole revisions. */
  constructor(
    private readonly writes: readonly WatchedWrite[],
    /** The pairs before the writes; undefined if there was none, or if it is compacted. */
    private readonly previous: ReadonlyMap<WatchedWrite, Uint8Array | undefined>,
    /** Given for a group of one watch. Its events are shared with nobody, so their memory can be used again. */
    private readonly pool: BufferPool | undefined,
  ) {
    const first = writes[0];
    assert(first !== undefined, "a batch of events is not empty");
    this.firstRevision = first.main;
    this.lastRevision = writes.at(-1)!.main;
  }

  /**
   * The events for a watch that needs `next` and later revisions; `options` are its event options. Undefined:
   * no events.
   */
  eventsFor(next: Revision, options: number): EncodedEvents | undefined {
    const from = Math.max(next, this.firstRevision);
    const memoKey = (from - this.firstRevision) * 8 + options;
    return this.encoded.has(memoKey) ? this.encoded.get(memoKey) : this.encode(memoKey, from, options);
  }

  private encode(memoKey: number, from: Revision, options: number): EncodedEvents | undefined {
    const events: Event[] = [];
    for (const write of this.writes) {
      if (write.main < from || isFiltered(write, options)) continue;
      const previous = (options & WatchOption.PrevKv) === 0 ? undefined : this.previous.get(write);
      events.push({ kind: write.kind, pair: write.keyValue, previous });
    }
    const encoded = events.length === 0 ? undefined : new EncodedEvents(events, this.pool);
    if (this.pool === undefined) this.encoded.set(memoKey, encoded);
    return encoded;
  }
}

export function isFiltered(write: WatchedWrite, options: number): boolean {
  return (options & (write.kind === "put" ? WatchOption.NoPut : WatchOption.NoDelete)) !== 0;
}

function encode(events: readonly Event[], bytes: number, pool?: BufferPool): readonly Uint8Array[] {
  let copiedBytes = bytes;
  for (const { pair, previous } of events) copiedBytes -= separateBytes(pair) + separateBytes(previous);
  const memory = pool?.forWriter(copiedBytes) ?? copiedBytes;
  const writer = new PartWriter(memory);
  for (const event of events) {
    writer.small.varint(eventsField * 8 + 2).varint(eventSize(event));
    if (event.kind === "delete") writer.small.varint(8).varint(1);
    writer.bytesField(pairField, event.pair);
    if (event.previous !== undefined) writer.bytesField(previousField, event.previous);
  }
  const parts = writer.finish();
  if (typeof memory !== "number")
    pool!.lend(memory, parts.findLast(({ buffer }) => buffer === memory.buffer)!);
  return parts;
}

/** A large pair is not copied. */
function separateBytes(pair: Uint8Array | undefined): number {
  return pair === undefined || pair.length < limits.separatePartBytesMin ? 0 : pair.length;
}

/** Size of an event as a field of a response. */
export function eventBytes(event: Event): number {
  return fieldSize(eventSize(event));
}

function eventSize({ kind, pair, previous }: Event): number {
  let size = (kind === "delete" ? 2 : 0) + fieldSize(pair.length);
  if (previous !== undefined) size += fieldSize(previous.length);
  return size;
}

/** Size of a bytes field whose tag takes one byte. */
function fieldSize(length: number): number {
  return 1 + varintSize(length) + length;
}
