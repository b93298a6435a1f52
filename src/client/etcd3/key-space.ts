/** Translates between the keys of a caller and those in the store, which begin with the prefix of its namespace. */
import { prefixEnd, zeroByte } from "../../base/bytes.js";
import type { KeyValue as OwnKeyValue, QuorateClient } from "../index.js";
import { type KeyValue, pairOf, type Text } from "./answers.js";

export class KeySpace {
  readonly prefix: Buffer;

  constructor(
    /** The client of this package. It sees the whole keys. */
    readonly client: QuorateClient,
    prefix: Text,
  ) {
    this.prefix = Buffer.from(prefix);
  }

  inStore(key: Text): Buffer {
    return Buffer.concat([this.prefix, Buffer.from(key)]);
  }

  /** The end of a range of the caller. A zero byte is the end of the namespace. */
  endInStore(end: Buffer): Uint8Array {
    return end.equals(zeroByte) && this.prefix.length > 0 ? prefixEnd(this.prefix) : this.inStore(end);
  }

  /** A pair of the store as the caller sees it. */
  seen(kv: OwnKeyValue): KeyValue {
    return pairOf(kv, this.prefix.length);
  }
}
