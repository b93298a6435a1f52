/**
 * A map from keys (latin1) of any length. V8 hashes a string beyond 16,383 characters by its length alone, so a `Map` compares such a key
 * with all others of that length: deleting 500 keys of 1.4 MB took minutes. Here they are first told apart by their checksum.
 */
import { latin1ToBytes } from "./bytes.js";
import { crc32c } from "./crc32c.js";

const hashedCharactersMax = 16_383;

export class KeyMap<Value> {
  private readonly short = new Map<string, Value>();
  /** By checksum. None is empty. */
  private readonly long = new Map<number, Map<string, Value>>();
  private count = 0;
  private characters = 0;

  get size(): number {
    return this.count;
  }

  /** The length of all keys together. */
  get keyBytes(): number {
    return this.characters;
  }

  get isEmpty(): boolean {
    return this.count === 0;
  }

  get(key: string): Value | undefined {
    if (key.length <= hashedCharactersMax) return this.short.get(key);
    return this.long.size === 0 ? undefined : this.long.get(checksumOf(key))?.get(key);
  }

  set(key: string, value: Value): void {
    let map = this.short;
    if (key.length > hashedCharactersMax) {
      const checksum = checksumOf(key);
      map = this.long.get(checksum) ?? new Map();
      this.long.set(checksum, map);
    }
    const { size } = map;
    if (map.set(key, value).size > size) this.tally(key, 1);
  }

  delete(key: string): void {
    if (key.length <= hashedCharactersMax) {
      if (this.short.delete(key)) this.tally(key, -1);
      return;
    }
    const checksum = checksumOf(key);
    const alike = this.long.get(checksum);
    if (alike?.delete(key) !== true) return;
    this.tally(key, -1);
    if (alike.size === 0) this.long.delete(checksum);
  }

  /** In no particular order. */
  *[Symbol.iterator](): Generator<readonly [key: string, value: Value]> {
    yield* this.short;
    for (const alike of this.long.values()) yield* alike;
  }

  private tally(key: string, change: 1 | -1): void {
    this.count += change;
    this.characters += change * key.length;
  }
}

function checksumOf(key: string): number {
  return crc32c(latin1ToBytes(key));
}
