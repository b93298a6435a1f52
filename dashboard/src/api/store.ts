/** Requests on keys, with bytes in place of base64 and numbers that fit. */
import { fromBase64, prefixEnd, toBase64 } from "./bytes.js";
import { type CallOptions, call } from "./gateway.js";

export interface Pair {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** Revisions and leases are decimal texts, because they can be larger than a number holds. */
  readonly createRevision: string;
  readonly modRevision: string;
  readonly version: string;
  /** "0": none. */
  readonly lease: string;
}

interface Range {
  readonly pairs: readonly Pair[];
  readonly more: boolean;
  readonly count: number;
  readonly revision: string;
}

export interface JsonPair {
  readonly key: string;
  readonly value?: string;
  readonly create_revision: string;
  readonly mod_revision: string;
  readonly version: string;
  readonly lease?: string;
}

export function pairOf(json: JsonPair): Pair {
  return {
    key: fromBase64(json.key),
    value: fromBase64(json.value),
    createRevision: json.create_revision,
    modRevision: json.mod_revision,
    version: json.version,
    lease: json.lease ?? "0",
  };
}

interface RangeOptions extends CallOptions {
  readonly end?: Uint8Array;
  readonly limit?: number;
  readonly revision?: string;
  readonly keysOnly?: boolean;
  readonly countOnly?: boolean;
}

/** Errors: GatewayError. */
export async function range(key: Uint8Array, options: RangeOptions = {}): Promise<Range> {
  const answer = await call<{
    header: { revision: string };
    kvs?: readonly JsonPair[];
    more?: boolean;
    count?: string;
  }>(
    "kv/range",
    {
      // An empty key stands for the first one.
      key: toBase64(key.length === 0 ? Uint8Array.of(0) : key),
      range_end: options.end && toBase64(options.end),
      limit: options.limit,
      revision: options.revision,
      keys_only: options.keysOnly,
      count_only: options.countOnly,
    },
    options,
  );
  return {
    pairs: (answer.kvs ?? []).map(pairOf),
    more: answer.more ?? false,
    count: Number(answer.count ?? 0),
    revision: answer.header.revision,
  };
}

/** A key as it is now, or at `revision`; undefined if there is none. */
export async function get(key: Uint8Array, revision?: string): Promise<Pair | undefined> {
  return (await range(key, revision === undefined ? {} : { revision })).pairs[0];
}

/**
 * Writes a value if the key still has the revision that was shown ("0": if there is no such key). Returns false if somebody
 * else was faster. The key keeps its lease.
 */
export async function putIfSame(key: Uint8Array, value: Uint8Array, modRevision: string): Promise<boolean> {
  const { succeeded = false } = await call<{ succeeded?: boolean }>("kv/txn", {
    compare: [{ key: toBase64(key), target: "MOD", result: "EQUAL", mod_revision: modRevision }],
    success: [
      { requestPut: { key: toBase64(key), value: toBase64(value), ignore_lease: modRevision !== "0" } },
    ],
  });
  return succeeded;
}

/** Deletes a key, or all keys with a prefix. Returns their number. */
export async function remove(key: Uint8Array, { prefix }: { readonly prefix: boolean }): Promise<number> {
  const range_end = prefix ? toBase64(prefixEnd(key)) : undefined;
  const { deleted = "0" } = await call<{ deleted?: string }>("kv/deleterange", {
    key: toBase64(key),
    range_end,
  });
  return Number(deleted);
}

/** Copies a pair to a key that does not exist yet, and removes the old one for a move. Returns false if either has changed. */
export async function copyPair(
  pair: Pair,
  target: Uint8Array,
  { move }: { readonly move: boolean },
): Promise<boolean> {
  const put = { key: toBase64(target), value: toBase64(pair.value), lease: pair.lease };
  const { succeeded = false } = await call<{ succeeded?: boolean }>("kv/txn", {
    compare: [
      { key: toBase64(pair.key), target: "MOD", result: "EQUAL", mod_revision: pair.modRevision },
      { key: toBase64(target), target: "CREATE", result: "EQUAL", create_revision: "0" },
    ],
    success: [{ requestPut: put }, ...(move ? [{ requestDeleteRange: { key: toBase64(pair.key) } }] : [])],
  });
  return succeeded;
}
