import type { Revision } from "../../../src/base/brand.js";
import type { Fetch, KeyId, KeySource } from "../../../src/core/mvcc/contract.js";
import { encodeTombstone } from "../../../src/core/mvcc/key-value.js";

/** The reads of a revision log that has all values in memory. */
export abstract class LogInMemory {
  readonly cacheBytesMax = Number.POSITIVE_INFINITY;

  abstract read(main: Revision, sub: number): Uint8Array;

  abstract append(main: Revision, sub: number, tombstone: boolean, keyValue: Uint8Array): void;

  appendTombstone(main: Revision, sub: number, id: KeyId, keys: KeySource): void {
    this.append(main, sub, true, encodeTombstone(keys.keyBytes(id)));
  }

  peek(main: Revision, sub: number): Uint8Array | undefined {
    return this.read(main, sub);
  }

  isInMemory(): boolean {
    return true;
  }

  sizeOf(main: Revision, sub: number): number {
    return this.read(main, sub).length;
  }

  fetch(): Fetch {
    throw new Error("nothing is fetched from a log in memory");
  }

  noteDead(): void {}

  noteReplaced(): void {}

  evictHistory(): void {}

  fetchHistory(): undefined {
    return undefined;
  }
}
