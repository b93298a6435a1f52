/** Ranges of keys, as npm's `etcd3` has them. */
import { emptyBytes, prefixEnd, zeroByte } from "../../base/bytes.js";
import type { Text } from "./answers.js";

/** What can be given for a range: a key, a prefix, or the first key and the one after the last. */
export type Rangable =
  Range | Text | { readonly prefix: Text } | { readonly start: Text; readonly end: Text };

export class Range {
  readonly start: Buffer;
  /** The exclusive end of the range. Empty: only the key `start`. A zero byte: no limit. */
  readonly end: Buffer;

  constructor(start: Text, end: Text = Buffer.from(emptyBytes)) {
    this.start = Buffer.from(start);
    this.end = Buffer.from(end);
  }

  static prefix(prefix: Text): Range {
    if (prefix.length === 0) return new Range(Buffer.from(zeroByte), Buffer.from(zeroByte));
    return new Range(prefix, Buffer.from(prefixEnd(Buffer.from(prefix))));
  }

  static from(range: Rangable): Range {
    if (range instanceof Range) return range;
    if (typeof range === "string" || Buffer.isBuffer(range)) return new Range(range);
    return "prefix" in range ? Range.prefix(range.prefix) : new Range(range.start, range.end);
  }
}
