/**
 * Decodes header blocks. Clients send the same blocks again and again. A block that does not change the dynamic table has the same
 * meaning as long as the table stays the same, so its parsed form is cached by its bytes.
 */
import { bytesToLatin1 } from "../../base/bytes.js";
import { http2Limits } from "../limits.js";
import { HpackDecoder } from "./hpack-decoder.js";
import type { HeaderField } from "./hpack-table.js";

export class HeaderBlocks<Parsed> {
  private readonly decoder = new HpackDecoder();
  private readonly cache = new Map<string, Parsed>();
  private cacheGeneration = 0;

  constructor(private readonly parse: (fields: readonly HeaderField[]) => Parsed) {}

  /** Returns undefined if the header list is too large. */
  parsed(bytes: Buffer, start: number, end: number): Parsed | undefined {
    if (end - start > http2Limits.headerBlockCachedBytesMax) return this.decode(bytes, start, end);
    const { table } = this.decoder;
    if (this.cacheGeneration !== table.generation) this.cache.clear();
    this.cacheGeneration = table.generation;
    const key = bytesToLatin1(bytes, start, end);
    const known = this.cache.get(key);
    if (known !== undefined) return known;
    const parsed = this.decode(bytes, start, end);
    if (parsed !== undefined && table.generation === this.cacheGeneration) {
      if (this.cache.size >= http2Limits.headerBlocksCached) this.cache.clear();
      this.cache.set(key, parsed);
    }
    return parsed;
  }

  private decode(bytes: Buffer, start: number, end: number): Parsed | undefined {
    const decoded = this.decoder.decode(bytes, start, end);
    return decoded.tooLarge ? undefined : this.parse(decoded.fields);
  }
}
