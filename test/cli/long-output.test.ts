/** Output of any length takes little memory: it is formatted in chunks, and only as fast as the reader takes them. */

import { Writable } from "node:stream";
import { describe, expect, test } from "vitest";
import { nextTurn } from "../../src/base/async/next-turn.js";
import { newMessage } from "../../src/base/protobuf/new-message.js";
import type { Printable } from "../../src/cli/printers/printable.js";
import { loadPrinter } from "../../src/cli/printers/printer.js";
import { type Chunk, StandardOutput } from "../../src/cli/standard-output.js";
import {
  DeleteRangeResponse,
  LeaseTimeToLiveResponse,
  PutResponse,
  RangeResponse,
  TxnResponse,
  WatchResponse,
} from "../../src/gen/etcdserver.js";
import { Event_EventType } from "../../src/gen/kv.js";

const header = { clusterId: 1n, memberId: 2n, revision: 3n, raftTerm: 4n };
const pairOf = (at: number, valueBytes = 1_000) => ({
  key: Buffer.from(`key ${at}`),
  createRevision: BigInt(at),
  modRevision: 2n ** 60n,
  version: 1n,
  value: Buffer.alloc(valueBytes, at),
  lease: BigInt(-at),
});
const kvs = Array.from({ length: 2_000 }, (_, at) => pairOf(at));
const range = newMessage(RangeResponse, { header, kvs, more: true, count: 9_000n });
const deletion = newMessage(DeleteRangeResponse, { header, deleted: 2_000n, prevKvs: kvs });
const txn = newMessage(TxnResponse, {
  header,
  succeeded: true,
  responses: [
    { response: { $case: "responseRange", value: range } },
    { response: { $case: "responsePut", value: newMessage(PutResponse, { header, prevKv: pairOf(1) }) } },
    { response: { $case: "responseDeleteRange", value: deletion } },
  ],
});
const events = kvs.map((kv) => ({ type: "delete" as const, kv, prevKv: kv }));
const items = {
  get: { kind: "get", response: range, valueOnly: false },
  del: { kind: "del", response: deletion },
  txn: { kind: "txn", response: txn },
  watch: {
    kind: "watch",
    answer: { header, events, compactRevision: 0n, canceled: false, cancelReason: "" },
  },
} as const satisfies Record<string, Printable>;

async function chunksOf(format: string, item: Printable): Promise<IteratorObject<Buffer>> {
  let printed: Iterable<Chunk> = [];
  const outChunks = (chunks: Iterable<Chunk>): void => {
    printed = chunks;
  };
  (await loadPrinter(format, false, { outChunks })).print(item);
  return Iterator.from(printed).map((chunk) => Buffer.from(chunk));
}

const whole = async (format: string, item: Printable) => Buffer.concat([...(await chunksOf(format, item))]);

async function expectSmallChunks(format: string, item: Printable): Promise<void> {
  const lengths = [...(await chunksOf(format, item))].map(({ length }) => length);
  expect(Math.max(...lengths)).toBeLessThan(100_000);
  // Each chunk costs a system call.
  expect(Math.min(...lengths.slice(0, -1))).toBeGreaterThan(50_000);
}

describe.each(["simple", "fields", "json", "protobuf"])("-w %s", (format) => {
  test.each(Object.values(items))("prints a long $kind in chunks", (item) => expectSmallChunks(format, item));

  test("formats no pair long before its chunk is taken", async () => {
    const unread = Object.defineProperty(pairOf(0), "key", { get: () => expect.fail("read too early") });
    const response = { ...range, kvs: [...kvs, unread] };
    expect((await chunksOf(format, { ...items.get, response })).next().done).toBe(false);
  });
});

test.each(["simple", "fields", "json"])("-w %s prints the many keys of a lease in chunks", (format) => {
  const response = newMessage(LeaseTimeToLiveResponse, { header, keys: kvs.map(({ value }) => value) });
  return expectSmallChunks(format, { kind: "leaseTimeToLive", withKeys: true, response });
});

test("the chunks of -w protobuf are what the generated code encodes", async () => {
  const watch = newMessage(WatchResponse, {
    header,
    events: events.map((event) => ({ ...event, type: Event_EventType.DELETE })),
  });
  expect((await whole("protobuf", items.get)).compare(RangeResponse.encode(range).finish())).toBe(0);
  expect((await whole("protobuf", items.txn)).compare(TxnResponse.encode(txn).finish())).toBe(0);
  expect((await whole("protobuf", items.watch)).compare(WatchResponse.encode(watch).finish())).toBe(0);
});

test("a value that is larger than a chunk keeps its position between short ones", async () => {
  const pairs = [pairOf(97, 1), pairOf(98, 100_000), pairOf(99, 1)];
  const printed = await whole("simple", { ...items.get, response: { ...range, kvs: pairs } });
  expect(String(printed)).toBe(`key 97\na\nkey 98\n${"b".repeat(100_000)}\nkey 99\nc\n`);
});

describe("standard output", () => {
  function slowOutput() {
    const state = { read: "", taken: 0, finish: (_?: Error) => {} };
    const stream = new Writable({
      write(chunk, _encoding, done) {
        state.read += chunk;
        state.finish = done;
      },
    }).on("error", () => {});
    const output = new StandardOutput(stream);
    output.writeChunks(["a", "b"].values().filter(() => ++state.taken));
    return { state, output };
  }

  test("takes a chunk only when the reader has the one before, and keeps later output after it", async () => {
    const { state, output } = slowOutput();
    output.write("c");
    const drained = output.drained().then(() => state.read);
    await nextTurn();
    expect(state).toMatchObject({ read: "a", taken: 1 });
    for (let writes = 0; writes < 3; writes++) {
      state.finish();
      await nextTurn();
    }
    expect(await drained).toBe("abc");
  });

  test("takes no more chunks when the reader has closed the pipe", async () => {
    const { state } = slowOutput();
    state.finish(new Error("EPIPE"));
    await nextTurn();
    expect(state.taken).toBe(1);
  });
});
