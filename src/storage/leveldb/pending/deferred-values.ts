/**
 * Pending revisions that are encoded again for each reader, so that their bytes take no memory while they wait. One delete of all
 * keys would otherwise hold each key a second time, and the writes after it would wait for the encoding.
 */
import { copyBytes, emptyBytes } from "../../../base/bytes.js";
import { limits } from "../../../base/limits.js";
import type { KeyId, KeySource, RevisionId } from "../../../core/mvcc/contract.js";
import {
  decodeKeyValue,
  encodeKeyValue,
  encodeTombstone,
  storedValue,
} from "../../../core/mvcc/key-value.js";
import type { RevisionColumns, ValueMemory } from "./revision-columns.js";

/** Consecutive tombstones. The start of each is the ID of its key, which the index keeps: a compaction begins with a flush. */
export class DeferredTombstones implements ValueMemory {
  readonly bytes = emptyBytes;
  readonly hasBlockRoom = false;

  constructor(readonly keys: KeySource) {}

  encode(id: KeyId): Uint8Array {
    return encodeTombstone(this.keys.keyBytes(id));
  }
}

/** A put with `ignore_value`. No compaction drops its origin before the put is durable, because a compaction begins with a flush. */
export class DeferredPut implements ValueMemory {
  readonly bytes = emptyBytes;
  readonly hasBlockRoom = false;
  private readonly withoutValue: Uint8Array;

  constructor(
    keyValue: Uint8Array,
    /** The revision before this one, even if that is deferred too: a compaction may drop any older one. */
    readonly origin: RevisionId,
    private readonly read: (revision: RevisionId) => Uint8Array,
  ) {
    this.withoutValue = copyBytes(encodeKeyValue({ ...decodeKeyValue(keyValue), value: emptyBytes }));
  }

  encode(): Uint8Array {
    return encodeKeyValue({
      ...decodeKeyValue(this.withoutValue),
      value: storedValue(this.read(this.origin)),
    });
  }
}

/** The revisions that are read when the block that begins at position `from` is encoded. */
export function originsOfBlock(revisions: RevisionColumns, from: number): readonly RevisionId[] {
  const origins: RevisionId[] = [];
  for (let at = from, bytes = 0; at < revisions.length && bytes <= limits.blockBytesMax; at++) {
    const memory = revisions.memoryAt(at);
    if (memory instanceof DeferredPut) origins.push(memory.origin);
    bytes += revisions.valueBytesAt(at);
  }
  return origins;
}
