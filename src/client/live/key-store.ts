/** The keys of a live copy in memory, as the server has them. */
import { bytesToLatin1 } from "../../base/bytes.js";
import type { SourceEvent, SourcePair } from "./live-source.js";

/** Strings here are latin1, with one character for each byte. */
export interface StoredPair {
  readonly value: string;
  readonly revision: bigint;
  /** The key's lease; undefined if it has none. */
  readonly lease: bigint | undefined;
}

export interface StoredChange {
  /** The key without the prefix of the copy. */
  readonly key: string;
  /** Undefined: the key was deleted. */
  readonly pair: StoredPair | undefined;
  readonly revision: bigint;
  /** Set if a new read has found the value that the key had at this earlier revision. Only the key's revision has changed then. */
  readonly sameAsRevision?: bigint;
}

/** Approximate memory of a pair without its key and value, in bytes. */
const overheadBytes = 160;
/** Approximate memory of a change without its key and value, in bytes. */
const changeBytes = 200;

/** Approximate memory of changes, in bytes. */
export function bytesOf(changes: readonly StoredChange[]): number {
  let bytes = 0;
  for (const { key, pair } of changes) bytes += changeBytes + key.length + (pair?.value.length ?? 0);
  return bytes;
}

function sizeOf(key: string, pair: StoredPair | undefined): number {
  return pair === undefined ? 0 : overheadBytes + key.length + pair.value.length;
}

function pairOf({ value, modRevision, lease }: SourcePair): StoredPair {
  return { value: bytesToLatin1(value), revision: modRevision, lease: lease === 0n ? undefined : lease };
}

export class KeyStore {
  private pairs = new Map<string, StoredPair>();
  private sizeBytes = 0;

  /** `prefixBytes`: so many bytes at the start of each key are left out. */
  constructor(private readonly prefixBytes: number) {}

  get bytes(): number {
    return this.sizeBytes;
  }

  get size(): number {
    return this.pairs.size;
  }

  /** The key of a pair as this store has it. */
  keyOf({ key }: SourcePair): string {
    return bytesToLatin1(key, this.prefixBytes);
  }

  /** A pair of the last transaction that wrote any. */
  newest(): StoredPair | undefined {
    let newest: StoredPair | undefined;
    for (const pair of this.pairs.values()) if (pair.revision > (newest?.revision ?? 0n)) newest = pair;
    return newest;
  }

  /** Returns true if this pair is here, with the same value and from the same write. */
  has(kv: SourcePair): boolean {
    const own = this.pairs.get(this.keyOf(kv));
    return own?.revision === kv.modRevision && own.value === bytesToLatin1(kv.value);
  }

  /** Adds a pair that was read. */
  add(kv: SourcePair): void {
    this.set(this.keyOf(kv), pairOf(kv));
  }

  /** All pairs, as if each had just been written. */
  all(): readonly StoredChange[] {
    return Array.from(this.pairs, ([key, pair]) => ({ key, pair, revision: pair.revision }));
  }

  /** Takes over the events of whole transactions. */
  apply(events: readonly SourceEvent[]): readonly StoredChange[] {
    return events.map(({ type, kv }) => {
      const key = this.keyOf(kv);
      const pair = type === "delete" ? undefined : pairOf(kv);
      this.set(key, pair);
      return { key, pair, revision: kv.modRevision };
    });
  }

  /**
   * Takes over the state `next`, which was read at `revision`. Returns the difference in the order of revisions, as far as they are
   * known: nobody knows when a key was deleted.
   */
  replace(next: KeyStore, revision: bigint): readonly StoredChange[] {
    const changes: StoredChange[] = [];
    for (const [key, pair] of next.pairs) {
      const old = this.pairs.get(key);
      const change = { key, pair, revision: pair.revision };
      if (old?.value !== pair.value) changes.push(change);
      else if (old.revision !== pair.revision) changes.push({ ...change, sameAsRevision: old.revision });
    }
    changes.sort((a, b) => (a.revision < b.revision ? -1 : a.revision > b.revision ? 1 : 0));
    for (const key of this.pairs.keys()) {
      if (!next.pairs.has(key)) changes.push({ key, pair: undefined, revision });
    }
    this.pairs = next.pairs;
    this.sizeBytes = next.sizeBytes;
    return changes;
  }

  private set(key: string, pair: StoredPair | undefined): void {
    this.sizeBytes += sizeOf(key, pair) - sizeOf(key, this.pairs.get(key));
    if (pair === undefined) this.pairs.delete(key);
    else this.pairs.set(key, pair);
  }
}
