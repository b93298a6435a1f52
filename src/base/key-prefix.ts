/**
 * The rules of a namespace, for the clients and for the proxy. Its user sees only the keys with a prefix, and does not see the prefix.
 * With the prefix `app/`:
 *
 *     the key a             is  app/a
 *     the range [a, m)      is  [app/a, app/m)
 *     all keys from a on    is  [app/a, app0)
 *     all keys              is  [app/\0, app0), as in Go's clientv3/namespace
 */
import { concatBytes, prefixEnd, zeroByte } from "./bytes.js";

export class KeyPrefix {
  private readonly limit: Uint8Array;

  constructor(readonly bytes: Uint8Array) {
    this.limit = prefixEnd(bytes);
  }

  /** Prefixes the beginning of keys, such as the name of a lock. `start` may be empty. */
  before(start: Uint8Array): Uint8Array {
    return concatBytes([this.bytes, start]);
  }

  /** An empty key stays empty, so that the server refuses it. */
  key(key: Uint8Array): Uint8Array {
    return key.length === 0 ? key : this.before(key);
  }

  /** Prefixes the key of a request in which an empty key stands for the first of all. */
  firstKey(key: Uint8Array): Uint8Array {
    return this.before(key.length === 0 ? zeroByte : key);
  }

  /** An empty end means one key. A zero byte means no limit, which is the end of the namespace. */
  rangeEnd(end: Uint8Array): Uint8Array {
    return end.length === 1 && end[0] === 0 ? this.limit : this.key(end);
  }

  /** A key of the store as the user sees it, in the same memory. Undefined if it lacks the prefix. */
  strip(key: Uint8Array): Uint8Array | undefined {
    const { bytes } = this;
    for (let at = 0; at < bytes.length; at++) if (key[at] !== bytes[at]) return undefined;
    return key.subarray(bytes.length);
  }
}
