/** Speed of the multi-version store alone, without log, disk and network. */

import type { Revision } from "../../src/base/brand.js";
import { bytesToLatin1, emptyBytes, latin1ToBytes } from "../../src/base/bytes.js";
import { encodeKeyValue, encodeRangeResponse } from "../../src/core/mvcc/codec.js";
import type { RevisionLog, RevisionRecord } from "../../src/core/mvcc/contract.js";
import { KeyIndex } from "../../src/core/mvcc/key-index/key-index.js";
import type { PutRequest } from "../../src/core/mvcc/requests.js";
import { LogInMemory } from "../../test/support/fakes/log-in-memory.js";
import { range, sliceOf } from "../../test/support/fakes/mvcc.js";
import { StoreAtOnce } from "../../test/support/fakes/store-at-once.js";
import { type Figure, microsEach, type Timing, time, usedBytes } from "../harness/timing.js";

/** Revisions in memory. No transaction here writes more than one key, so there are no sub-revisions. */
class BenchLog extends LogInMemory implements RevisionLog {
  readonly pairs: Uint8Array[] = [];

  read(main: Revision): Uint8Array {
    return this.pairs[main]!;
  }

  allocate(sizeBytes: number): Uint8Array {
    return new Uint8Array(sizeBytes);
  }

  append(main: Revision, _sub: number, _tombstone: boolean, keyValue: Uint8Array): void {
    this.pairs[main] = keyValue;
  }
}

const noLeases = { find: () => undefined };
const header = { clusterId: 0xcafen, memberId: 0xbeefn, raftTerm: 7 };

function newStore(log: RevisionLog): StoreAtOnce {
  return new StoreAtOnce({ log, leases: noLeases });
}

/** Keys of 20 bytes, for rising numbers in rising order or `shuffled`. */
function keyOf(number: number, shuffled: boolean): string {
  const mixed = shuffled ? Math.imul(number, 0x9e3779b1) >>> 0 : number;
  return `/bench/key/${String(mixed).padStart(9, "0").slice(-9)}`;
}

function putOf(key: string, value: Uint8Array): PutRequest {
  const common = { lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false };
  return { key: latin1ToBytes(key), value, ...common };
}

function filled(keys: number, valueBytes: number): StoreAtOnce {
  const store = newStore(new BenchLog());
  const value = new Uint8Array(valueBytes);
  for (let number = 0; number < keys; number++) store.put(putOf(keyOf(number, true), value));
  return store;
}

/** Puts of new keys run a fixed number of times: the more keys there are, the more one costs. */
function everyday(): (Figure | Timing)[] {
  const keys = 200_000;
  const store = newStore(new BenchLog());
  const value = new Uint8Array(256);
  const put = (number: number): void => void store.put(putOf(keyOf(number, true), value));
  const fresh = microsEach(keys, put);
  let turn = 0;
  const next = (): number => turn++ % keys;
  const page = range("/bench/", "/bench0", { limit: 1000 });
  const timings = [
    time("get, 200k keys", () => store.range(range(keyOf(next(), true)))),
    time("page of 1,000 out of 200k", () => store.range(page)),
    time("page of 1,000 out of 200k, encoded", () => {
      const result = store.range(page);
      encodeRangeResponse({ ...header, revision: result.revision }, result);
    }),
    time("last key of 200k", () => store.range(range("\0", "\0", { limit: 1, sortOrder: 2 }))),
    time("count of 200k", () => store.range(range("/bench/", "/bench0", { countOnly: true }))),
  ];
  for (let number = 0; number < keys; number++) put(number);
  const pruned = prune(store);
  const again = time("put, existing key, 200k keys", () => put(next()));
  return [{ name: "put, new key, up to 200k keys", value: fresh, unit: "µs" }, again, ...timings, ...pruned];
}

/** Frees the old revisions of all keys, which can be done once. */
function prune(store: StoreAtOnce): Figure[] {
  store.compact(store.revision);
  const start = performance.now();
  let slices = 1;
  let slowest = 0;
  for (let from = start; store.pruneSlice(store.revision); slices++) {
    const now = performance.now();
    slowest = Math.max(slowest, now - from);
    from = now;
  }
  return [
    { name: "prune 200k superseded revisions", value: performance.now() - start, unit: "ms" },
    { name: `slowest of ${slices} prune slices`, value: slowest, unit: "ms" },
  ];
}

/** A client lists a million keys in pages of 500, at the revision of its first page, while keys are added. */
function oldPages(): Timing[] {
  const store = filled(1_000_000, 16);
  const revision = store.revision;
  const request = range("/bench/key/5", "/bench0", { limit: 500, revision });
  const value = new Uint8Array(16);
  const page = (added: string): Timing =>
    time(`page of 500 out of 1M, older revision, ${added} keys added since`, () => store.range(request));
  const add = (from: number, to: number): void => {
    for (let number = from; number < to; number++) store.put(putOf(`${keyOf(number, true)}/new`, value));
  };
  const timings = [page("no")];
  add(0, 5_000);
  timings.push(page("5,000"));
  add(5_000, 100_000);
  timings.push(page("100,000"));
  return timings;
}

function memory(): Figure {
  const before = usedBytes();
  const index = new KeyIndex();
  for (let number = 0; number < 1_000_000; number++) {
    // From bytes, so that the key owns its characters like one from the network. V8 would share parts of joined strings.
    const key = bytesToLatin1(latin1ToBytes(keyOf(number, true)));
    index.restore(key, number + 2, 0, number + 2, 1, 100);
  }
  const name = "index of 1M keys of 20 bytes, made in random order";
  return { name, value: (usedBytes() - before) / index.live, unit: "bytes a key" };
}

/** Records in blocks of 64 KiB, as the revision store returns them. */
function storedRecords(keys: number, shuffled: boolean): RevisionRecord[] {
  const records: RevisionRecord[] = [];
  let block = new Uint8Array(0);
  let used = 0;
  for (let main = 2; main < keys + 2; main++) {
    const pair = encodeKeyValue({
      key: latin1ToBytes(keyOf(main - 2, shuffled)),
      createRevision: main,
      modRevision: main,
      version: 1,
      value: emptyBytes,
      lease: 0n,
    });
    if (used + pair.length > block.length) {
      block = Buffer.allocUnsafeSlow(64 * 1024);
      used = 0;
    }
    block.set(pair, used);
    records.push({ main, sub: 0, tombstone: false, keyValue: block.subarray(used, used + pair.length) });
    used += pair.length;
  }
  return records;
}

function restore(shuffled: boolean): Figure[] {
  const keys = 1_000_000;
  const records = storedRecords(keys, shuffled);
  const store = newStore(new BenchLog());
  const start = performance.now();
  let slowest = 0;
  for (let at = 0; at < records.length; at += 1000) {
    const slice = sliceOf(records.slice(at, at + 1000));
    const from = performance.now();
    store.restoreSlice(slice);
    slowest = Math.max(slowest, performance.now() - from);
  }
  store.finishRestore({ revision: keys + 1, compactedRevision: -1 });
  const order = shuffled ? "random" : "key";
  return [
    { name: `restore of 1M keys written in ${order} order`, value: performance.now() - start, unit: "ms" },
    { name: "slowest slice of 1,000 of that", value: slowest, unit: "ms" },
  ];
}

export function run(): readonly (Figure | Timing)[] {
  return [memory(), ...restore(true), ...restore(false), ...everyday(), ...oldPages()];
}
