/** Translates between the keys of a caller and those in the store, which begin with the prefix of its namespace. */
import { KeyPrefix } from "../../base/key-prefix.js";
import type { KeyValue as OwnKeyValue, QuorateClient } from "../index.js";
import { type KeyValue, pairOf, type Text } from "./answers.js";

export class KeySpace {
  readonly prefix: Buffer;
  private readonly rules: KeyPrefix;

  constructor(
    /** The client of this package. It sees the whole keys. */
    readonly client: QuorateClient,
    prefix: Text,
  ) {
    this.prefix = Buffer.from(prefix);
    this.rules = new KeyPrefix(this.prefix);
  }

  /** Prepends the namespace to a key. The empty key becomes the prefix itself, as in `etcd3`. */
  inStore(key: Text): Buffer {
    return this.rules.before(Buffer.from(key)) as Buffer;
  }

  /** The end of a range of the caller. A zero byte is the end of the namespace. */
  endInStore(end: Buffer): Uint8Array {
    return this.rules.rangeEnd(end);
  }

  /** @internal A pair of the store as the caller sees it. */
  seen(kv: OwnKeyValue): KeyValue {
    return pairOf(kv, this.prefix.length);
  }
}
