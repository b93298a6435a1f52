/** Requests on keys. */
import { Compare_CompareTarget } from "../../../src/gen/etcdserver.js";
import type { KeyValue } from "../../../src/gen/kv.js";
import { type CallOptions, rpc } from "./gateway.js";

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

export function toPair({ key, value, createRevision, modRevision, version, lease }: KeyValue): Pair {
  return {
    key,
    value,
    createRevision: String(createRevision),
    modRevision: String(modRevision),
    version: String(version),
    lease: String(lease),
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
  const { end: rangeEnd, limit = 0, revision = "0", keysOnly, countOnly } = options;
  const { header, kvs, more, count } = await rpc(
    "kv/range",
    {
      // An empty key stands for the first one.
      key: key.length === 0 ? Uint8Array.of(0) : key,
      rangeEnd,
      limit: BigInt(limit),
      revision: BigInt(revision),
      keysOnly,
      countOnly,
    },
    options,
  );
  return { pairs: kvs.map(toPair), more, count: Number(count), revision: String(header!.revision) };
}

/** A key as it is now, or at `revision`; undefined if there is none. */
export async function get(key: Uint8Array, revision?: string): Promise<Pair | undefined> {
  return (await range(key, revision === undefined ? {} : { revision })).pairs[0];
}

interface Write {
  readonly key: Uint8Array;
  /** Undefined deletes the key. */
  readonly value?: Uint8Array | undefined;
  readonly lease?: bigint;
  readonly ignoreLease?: boolean;
}

/** Makes all writes if each key of `unchanged` still has its revision ("0": there is no such key). Returns false otherwise. */
export async function writeIfSame(
  unchanged: readonly Pick<Pair, "key" | "modRevision">[],
  writes: readonly Write[],
): Promise<boolean> {
  const { succeeded } = await rpc("kv/txn", {
    compare: unchanged.map(({ key, modRevision }) => ({
      key,
      target: Compare_CompareTarget.MOD,
      targetUnion: { $case: "modRevision", value: BigInt(modRevision) },
    })),
    success: writes.map((write) => ({
      request:
        write.value === undefined
          ? { $case: "requestDeleteRange", value: { key: write.key } }
          : { $case: "requestPut", value: write },
    })),
  });
  return succeeded;
}

/**
 * Writes a value if the key still has the revision that was shown ("0": if there is no such key). Returns false if somebody
 * else was faster. The key keeps its lease.
 */
export function putIfSame(key: Uint8Array, value: Uint8Array, modRevision: string): Promise<boolean> {
  return writeIfSame([{ key, modRevision }], [{ key, value, ignoreLease: modRevision !== "0" }]);
}

/** Copies a pair to a key that does not exist yet, and removes the old one for a move. Returns false if either has changed. */
export function copyPair(
  pair: Pair,
  target: Uint8Array,
  { move }: { readonly move: boolean },
): Promise<boolean> {
  const put = { key: target, value: pair.value, lease: BigInt(pair.lease) };
  return writeIfSame([pair, { key: target, modRevision: "0" }], move ? [put, { key: pair.key }] : [put]);
}
