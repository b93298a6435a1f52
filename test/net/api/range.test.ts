/** If this fails, the server keeps reading long ranges for clients that have cancelled them. */

import { afterEach, expect, test, vi } from "vitest";
import { nextTurn } from "../../../src/base/async/next-turn.js";
import { latin1ToBytes, partsBytes } from "../../../src/base/bytes.js";
import { failpoints } from "../../../src/base/etcd/failpoint.js";
import { MetricRegistry } from "../../../src/base/etcd/metrics.js";
import { limits } from "../../../src/base/limits.js";
import { LongMessage } from "../../../src/base/protobuf/long-message.js";
import { collectNow } from "../../../src/base/runtime/garbage-collector.js";
import { admissionFigures } from "../../../src/core/admission/figures.js";
import { encodeRangeResponse, encodeTxnResponse } from "../../../src/core/mvcc/codec.js";
import { RangeEncoder } from "../../../src/core/mvcc/range/range-encoder.js";
import {
  CompareResult,
  CompareTarget,
  type RangeRequest,
  SortOrder,
  SortTarget,
  type TxnRequest,
} from "../../../src/core/mvcc/requests.js";
import type { MvccStore } from "../../../src/core/mvcc/store.js";
import { TxnReading } from "../../../src/core/mvcc/txn-reading.js";
import { RangeStreamResponse } from "../../../src/gen/etcdserver.js";
import { processLoop } from "../../../src/loop/process-loop.js";
import type { Member } from "../../../src/member/contract.js";
import { RunningLists } from "../../../src/member/requests/running-lists.js";
import { MemoryUse } from "../../../src/memory/budget.js";
import { lateAnswer, longTxn, rangeInSlices, rangeStreamMethod } from "../../../src/net/api/kv/range.js";
import { ReadTimes } from "../../../src/net/api/kv/read-times.js";
import { nodeClock } from "../../../src/server/process/node-clock.js";
import { rangeDurations } from "../../../src/server/show-metrics.js";
import { patientCall, patientClient, sameCaller } from "../../support/fakes/callers.js";
import { FakeMemory } from "../../support/fakes/fake-memory.js";
import { del, freshStore, put, range, txn } from "../../support/fakes/mvcc.js";
import { testMemory } from "../../support/fakes/test-memory.js";

afterEach(() => {
  failpoints.beforeRangeStreamChunk = undefined;
});

function storeOfSlices(count: number) {
  const { store } = freshStore();
  for (let number = 0; number < count * limits.sliceKeysMax; number++)
    store.put(put(`k${String(number).padStart(6, "0")}`, "v"));
  return store;
}

test("a long range whose call is cancelled is not read to its end", async () => {
  const store = storeOfSlices(3);
  let slices = 0;
  const member = {
    header: (revision: number) => ({ clusterId: 1n, memberId: 2n, raftTerm: 3, revision }),
    keys: {
      openRange: (request: RangeRequest) => {
        const cursor = store.openRange(request);
        const nextInto = cursor.nextInto.bind(cursor);
        cursor.nextInto = (sink) => {
          slices++;
          return nextInto(sink);
        };
        return cursor;
      },
    },
    memory: testMemory,
  } as unknown as Member;
  const call = { ...patientCall, cancelled: false };
  const by = { caller: patientClient, call };
  const answer = rangeInSlices(member, range("k", "l"), by);
  call.cancelled = true;
  await expect(answer).rejects.toMatchObject({ message: "context canceled" });
  expect(slices).toBe(1);
  call.cancelled = false;
  await rangeInSlices(member, range("k", "l"), by);
  expect(slices).toBe(4);
});

/** Takes a long answer as a client does, slowly. */
async function received(
  answer: ReturnType<typeof rangeInSlices>,
  between: () => void = () => {},
): Promise<{ readonly bytes: Buffer; readonly largestStep: number }> {
  const message = await answer;
  if (!(message instanceof LongMessage)) throw new Error("the answer is not long");
  const steps: Buffer[] = [];
  for (let left = message.bytes; left > 0; left -= steps.at(-1)!.length) {
    steps.push(Buffer.concat(message.next()));
    between();
  }
  message.close();
  return { bytes: Buffer.concat(steps), largestStep: Math.max(...steps.map(({ length }) => length)) };
}

function callWithin(budgetBytes: number) {
  const memory = new FakeMemory(budgetBytes);
  return { memory, budget: memory.budget, call: memory.call() };
}

function memberOf(store: MvccStore): Member {
  const deps = { clock: nodeClock, loop: processLoop, overload: { waited: () => {} } };
  const lists = new RunningLists({ admissionControl: true }, deps as never);
  return {
    header: (revision: number) => ({ clusterId: 1n, memberId: 2n, raftTerm: 3, revision }),
    keys: {
      openRange: (request: RangeRequest) => store.openRange(request),
      admitList: lists.admit.bind(lists),
      areLong: () => true,
    },
    memory: testMemory,
  } as unknown as Member;
}

test.each([
  ["in key order", {}],
  ["sorted", { sortTarget: SortTarget.Mod, sortOrder: SortOrder.Descend, limit: 90 }],
])(
  "an answer too long for memory is the same as a short one, %s, whatever happens meanwhile",
  async (_order, options) => {
    const { store } = freshStore();
    const value = "v".repeat((1.2 * limits.answerKeptBytesMax) / 100);
    for (let number = 100; number < 200; number++) store.put(put(`k${number}`, value));
    const request = { ...range("k", "l"), ...options };
    const header = memberOf(store).header(store.revision);
    const expected = Buffer.concat(encodeRangeResponse(header, store.range(request)));
    const answer = rangeInSlices(memberOf(store), request, { caller: patientClient, call: patientCall });
    const { held } = store;
    let steps = 0;
    const { bytes, largestStep } = await received(answer, () => {
      if (steps++ > 0) return;
      store.deleteRange(del("k", "l"));
      store.compact(store.revision);
      expect(held.holdsBelow(store.revision)).toBe(true);
    });
    expect(bytes.equals(expected)).toBe(true);
    expect(largestStep).toBeLessThan(2 * limits.answerStepBytes);
    // Now the compaction can free the revisions.
    expect(held.holdsBelow(store.revision)).toBe(false);
  },
);

test("an answer of a megabyte takes no memory while many clients do not read theirs", async () => {
  const { store } = freshStore();
  for (let number = 0; number < 10; number++) store.put(put(`k${number}`, "v".repeat(100_000)));
  const { budget, call } = callWithin(2 ** 30);
  const ask = () => rangeInSlices(memberOf(store), range("k", "l"), { caller: patientClient, call });
  expect(ask()).not.toBeInstanceOf(Promise);
  budget.open(() => {}).count(MemoryUse.Answers, limits.passingBytesMax + 1);
  const { largestStep } = await received(ask());
  expect(largestStep).toBeLessThan(2 * limits.answerStepBytes);
});

test("while memory stays tight, an answer is read only once as long as few others wait", async () => {
  const { store } = freshStore();
  store.put(put("k", "v".repeat(100_000)));
  const { memory, budget, call } = callWithin(2 ** 30);
  memory.live.heap = 0.75 * 2 ** 30;
  budget.look();
  const ask = () => rangeInSlices(memberOf(store), range("k"), { caller: patientClient, call });
  expect(ask()).not.toBeInstanceOf(Promise);
  budget.open(() => {}).count(MemoryUse.Answers, 10 * 2 ** 20);
  const late = ask();
  expect(late).toBeInstanceOf(Promise);
  await received(late);
});

const byRevision = range("k", "l", { sortTarget: SortTarget.Mod, sortOrder: SortOrder.Descend });

test("sorted reads for which there is no room wait for a reservation, and their memory is free after the answer", async () => {
  const store = storeOfSlices(5);
  const { memory, budget } = callWithin(4 * 2 ** 20);
  let sorted = 0;
  const answers = Array.from({ length: 4 }, async () => {
    const call = memory.call();
    const answer = await rangeInSlices(memberOf(store), byRevision, { caller: patientClient, call });
    sorted++;
    await received(Promise.resolve(answer), () => expect(sorted).toBe(1));
    sorted--;
    budget.reservations.end(call);
  });
  await Promise.all(answers);
  expect(budget.refusals).toBe(0);
  expect(budget.usedBytes).toBe(0);
  expect(store.held.holdsBelow(store.revision + 1)).toBe(false);
});

test("of many sorted reads that begin together, few list any key before their reservation", async () => {
  const store = storeOfSlices(2);
  const { memory, budget } = callWithin(16 * 2 ** 20);
  const visits = vi.spyOn(store.index, "visit");
  const calls = Array.from({ length: 20 }, () => memory.call());
  const answers = calls.map(async (call) => {
    const { bytes } = await received(
      rangeInSlices(memberOf(store), byRevision, { caller: patientClient, call }),
    );
    budget.reservations.end(call);
    return bytes;
  });
  expect(visits.mock.calls.length).toBeLessThan(6);
  const header = memberOf(store).header(store.revision);
  const expected = Buffer.concat(encodeRangeResponse(header, store.range(byRevision)));
  for (const bytes of await Promise.all(answers)) expect(bytes.equals(expected)).toBe(true);
  expect([budget.usedBytes, store.held.holdsBelow(store.revision + 1)]).toEqual([0, false]);
});

test("a transaction with many sorted ranges between two writes needs the memory of one, and survives a compaction", async () => {
  const store = storeOfSlices(2);
  const { budget, call } = callWithin(2 ** 20);
  const [first, last] = ["k000001", "k000002"].map(
    (key) => ({ kind: "put", request: put(key, "new") }) as const,
  );
  const reference = storeOfSlices(2);
  reference.put(first!.request);
  const read = { kind: "range", result: reference.range(byRevision) } as const;
  const reads = Array(10).fill({ kind: "range", request: byRevision });
  const result = store.txn(txn({ success: [first!, ...reads, last!] }));
  const header = memberOf(store).header(result.revision);
  const answer = lateAnswer(new TxnReading(result), header, call, testMemory.pool);
  store.compact(store.revision);
  expect(store.held.holdsBelow(store.revision)).toBe(true);
  const responses = result.responses.map((response) => (response.kind === "range" ? read : response));
  expect(
    (await received(answer)).bytes.equals(Buffer.concat(encodeTxnResponse(header, { ...result, responses }))),
  ).toBe(true);
  expect(budget.usedBytes).toBe(0);
});

test("a part of a long answer that waits for its client keeps no block of the store in memory", async () => {
  const { store, log } = freshStore();
  const value = "v".repeat(5_000);
  for (let number = 0; number < (1.5 * limits.answerKeptBytesMax) / value.length; number++)
    store.put(put(`k${number}`, value));
  const read = log.read.bind(log);
  log.read = (main, sub) => {
    const stored = read(main, sub);
    const block = new Uint8Array(limits.blockBytesMax);
    block.set(stored);
    return block.subarray(0, stored.length);
  };
  const by = { caller: patientClient, call: patientCall };
  const message = (await rangeInSlices(memberOf(store), range("k", "l"), by)) as LongMessage;
  message.next();
  const parts = message.next();
  const buffers = [...new Set(parts.map(({ buffer }) => buffer))];
  expect(partsBytes(parts)).toBeGreaterThan(10 * value.length);
  expect(buffers.reduce((sum, { byteLength }) => sum + byteLength, 0)).toBeLessThan(2 * partsBytes(parts));
  // With a new buffer for each value, V8 would mark its whole heap several times in one list.
  expect(parts.filter((part) => !testMemory.pool.owns(part)).length).toBeLessThan(3);
  message.close();
});

test("a range that is too long to keep is not read to the limit first", async () => {
  const { store } = freshStore();
  const value = "v".repeat(5_000);
  const count = (1.5 * limits.answerKeptBytesMax) / value.length;
  for (let number = 0; number < count; number++) store.put(put(`k${number}`, value));
  using take = vi.spyOn(RangeEncoder.prototype, "take");
  const by = { caller: patientClient, call: patientCall };
  ((await rangeInSlices(memberOf(store), range("k", "l"), by)) as LongMessage).close();
  expect(take.mock.calls.length * value.length).toBeLessThan(limits.answerKeptBytesMax / 2);
});

test("a transaction that only reads sees one revision, however many keys it compares and returns", async () => {
  const { store } = freshStore();
  for (let number = 0; number < 3 * limits.applyStepKeys; number++)
    store.put(put(`k${String(number).padStart(6, "0")}`, "v"));
  const whole = range("k", "l");
  const some = range("k", "l", { limit: 7, sortTarget: SortTarget.Mod, sortOrder: SortOrder.Descend });
  const request: TxnRequest = {
    compares: [
      {
        ...whole,
        target: CompareTarget.Value,
        result: CompareResult.Equal,
        operand: { kind: "value", value: latin1ToBytes("v") },
      },
    ],
    success: [whole, some, range("k000001")].map((request) => ({ kind: "range", request }) as const),
    failure: [],
  };
  const member = memberOf(store);
  const { revision } = store;
  const responses = [whole, some, range("k000001")].map(
    (each) => ({ kind: "range", result: store.range(each) }) as const,
  );
  const expected = Buffer.concat(
    encodeTxnResponse(member.header(revision), { succeeded: true, responses, revision }),
  );
  const steps = store.readTxn(request);
  const first = steps.next();
  expect(first.done).toBe(false);
  store.deleteRange(del("k", "l"));
  store.compact(store.revision);
  const { bytes } = await received(longTxn(member, { first, steps }, patientCall));
  expect(bytes.equals(expected)).toBe(true);
});

test("a transaction that reads many keys and changes one answers with the keys as they were before", async () => {
  const { store } = freshStore();
  for (let number = 100; number < 400; number++) store.put(put(`k${number}`, "before"));
  const before = store.range(range("k", "l"));
  const result = store.txn(
    txn({
      success: [
        { kind: "range", request: range("k", "l") },
        { kind: "put", request: put("k200", "after") },
      ],
    }),
  );
  const header = memberOf(store).header(result.revision);
  const answer = lateAnswer(new TxnReading(result), header, patientCall, testMemory.pool);
  store.deleteRange(del("k", "l"));
  store.compact(store.revision);
  const responses = [{ kind: "range", result: before } as const, result.responses[1]!];
  const expected = Buffer.concat(encodeTxnResponse(header, { ...result, responses }));
  expect((await received(answer)).bytes.equals(expected)).toBe(true);
  expect(store.held.holdsBelow(store.revision)).toBe(false);
});

async function streamAll(store: MvccStore, order: string[] = []) {
  const member = memberOf(store);
  const sink = {
    write: (parts: readonly Uint8Array[]) => {
      const { rangeResponse } = RangeStreamResponse.decode(Buffer.concat(parts));
      order.push(`${rangeResponse!.kvs.length} pairs`);
      return true;
    },
    drained: async () => {},
  };
  const message = { ...range("k", "l"), serializable: true };
  const request = { message, body: new Uint8Array(0) };
  const registry = new MetricRegistry();
  const times = new ReadTimes({ clock: nodeClock, times: rangeDurations(registry) });
  await rangeStreamMethod(member, times).handle(request, patientClient, patientCall, sink, sameCaller);
  return { order, metrics: registry.text() };
}

test("the first pairs of a stream come at once, and later chunks are larger", async () => {
  const { order } = await streamAll(storeOfSlices(2));
  expect(order).toEqual([10, 20, 40, 80, 160, 320, 640, 730].map((count) => `${count} pairs`));
});

test("a stream over deleted keys has no empty chunk", async () => {
  const { store } = freshStore();
  for (let number = 100; number < 200; number++) store.put(put(`k${number}`, "v"));
  store.deleteRange(del("k100", "k150"));
  const { order } = await streamAll(store);
  expect(order).not.toContain("0 pairs");
});

test("each chunk of a stream is timed, and the failpoint beforeRangeStreamChunk comes before it", async () => {
  const calls: string[] = [];
  failpoints.beforeRangeStreamChunk = () => {
    calls.push("failpoint");
    return undefined;
  };
  const { store } = freshStore();
  for (let number = 10; number < 30; number++) store.put(put(`k${number}`, "v"));
  const { metrics } = await streamAll(store, calls);
  expect(calls).toEqual(["failpoint", "10 pairs", "failpoint", "10 pairs"]);
  expect(metrics).toContain('etcd_server_range_duration_seconds_count{success="true"} 2\n');
});

test("a client that reads only its last stream gets it, and the others end when it leaves", async () => {
  const store = storeOfSlices(1);
  const times = new ReadTimes({ clock: nodeClock, times: rangeDurations(new MetricRegistry()) });
  const method = rangeStreamMethod(memberOf(store), times);
  const request = { message: range("k", "l", { serializable: true }), body: new Uint8Array() };
  const stream = (drained: () => Promise<void>) =>
    method.handle(request, patientClient, patientCall, { write: () => false, drained }, sameCaller);
  const { promise: left, reject: leave } = Promise.withResolvers<void>();
  const unread = Array.from({ length: admissionFigures.listsOfClientMax }, () => stream(() => left));
  await stream(async () => {});
  leave(new Error("gone"));
  await Promise.all(unread.map((each) => expect(each).rejects.toThrow("gone")));
  expect(store.held.holdsBelow(store.revision + 1)).toBe(false);
});

test("streams that sort need a reservation too", async () => {
  const store = storeOfSlices(5);
  const { memory, budget } = callWithin(4 * 2 ** 20);
  const method = rangeStreamMethod(
    memberOf(store),
    new ReadTimes({ clock: nodeClock, times: rangeDurations(new MetricRegistry()) }),
  );
  const message = range("k", "l", { sortTarget: SortTarget.Mod, serializable: true });
  const writers: number[] = [];
  const streams = [0, 1, 2].map(async (number) => {
    const call = memory.call();
    const sink = { write: () => writers.push(number) > 0, drained: async () => {} };
    await method.handle({ message, body: new Uint8Array() }, patientClient, call, sink, sameCaller);
    budget.reservations.end(call);
  });
  await Promise.all(streams);
  expect(writers).toEqual(writers.toSorted((a, b) => writers.indexOf(a) - writers.indexOf(b)));
  expect([new Set(writers).size, budget.usedBytes]).toEqual([3, 0]);
});

test("a stream that waits for its reservation does not keep the chunk that it has sent", async () => {
  const times = new ReadTimes({ clock: nodeClock, times: rangeDurations(new MetricRegistry()) });
  const chunks: WeakRef<Uint8Array>[] = [];
  const write = (parts: readonly Uint8Array[]): boolean => chunks.push(new WeakRef(parts.at(-1)!)) > 0;
  const kept: boolean[] = [];
  const reserve = async (): Promise<void> => {
    await nextTurn();
    collectNow();
    kept.push(chunks.at(-1)!.deref() !== undefined);
  };
  const account = Object.create(patientCall.account, { isCongested: { value: true } });
  const request = { message: range("k", "l", { serializable: true, limit: 50 }), body: new Uint8Array() };
  const sink = { write, drained: async () => {} };
  const method = rangeStreamMethod(memberOf(storeOfSlices(1)), times);
  await method.handle(request, patientClient, { ...patientCall, account, reserve }, sink, sameCaller);
  expect(kept).toEqual([false, false]);
});
