/** If these fail, a linearizable read misses a write that was acknowledged before it. */
import { describe, expect, test } from "vitest";
import { ReadTable, readIndexRequestsMax } from "../../../src/core/member/reads.js";

function table(): ReadTable {
  return new ReadTable({ id: 7n, incarnation: 3, retryTicks: 2 });
}

/** Lets the newest request become overdue, and sends the next. */
function repeat(reads: ReadTable): Uint8Array {
  reads.tick();
  expect(reads.canBegin).toBe(false);
  reads.tick();
  return reads.begin();
}

function answer(reads: ReadTable, context: Uint8Array): number[] {
  const ready: number[] = [];
  reads.confirm(context, 5, 2);
  reads.release({ index: 5, term: 2 }, ready);
  return ready;
}

describe("linearizable reads", () => {
  test("one ReadIndex request serves all reads that wait when it is sent, and no later ones", () => {
    const reads = table();
    reads.add(1);
    reads.add(2);
    const question = reads.begin();
    reads.add(3);
    expect(reads.canBegin).toBe(false);
    reads.confirm(question, 10, 2);
    const ready: number[] = [];
    reads.release({ index: 10, term: 2 }, ready);
    expect(ready).toEqual([1, 2]);
    expect(reads.canBegin).toBe(true);
  });

  test("a confirmed read waits until this member has applied everything that was committed at that time", () => {
    const reads = table();
    reads.add(1);
    reads.confirm(reads.begin(), 10, 2);
    const ready: number[] = [];
    reads.release({ index: 9, term: 2 }, ready);
    expect(ready).toEqual([]);
    reads.release({ index: 10, term: 2 }, ready);
    expect(ready).toEqual([1]);
    reads.release({ index: 11, term: 2 }, ready);
    expect(ready).toEqual([1]);
  });

  // Known bug (consensus): A stale linearizable read after a pause, because a repeated ReadIndex had the same request id (3.6.9).
  test("an overdue answer confirms the reads of its request, and none that arrived later", () => {
    const reads = table();
    reads.add(1);
    const first = reads.begin();
    reads.add(2);
    const second = repeat(reads);
    expect(answer(reads, first)).toEqual([1]);
    expect(answer(reads, first)).toEqual([]);
    expect(answer(reads, second)).toEqual([2]);
  });

  test("the answer to a repeated request confirms the reads of a lost one", () => {
    const reads = table();
    reads.add(1);
    reads.begin();
    expect(answer(reads, repeat(reads))).toEqual([1]);
    expect(reads.repeated).toBe(1);
  });

  test("a new read does not wait for a repetition that has become needless", () => {
    const reads = table();
    reads.add(1);
    const first = reads.begin();
    repeat(reads);
    answer(reads, first);
    reads.add(2);
    expect(reads.canBegin).toBe(true);
  });

  test("a silent leader makes a member forget old requests, but not their reads", () => {
    const reads = table();
    reads.add(1);
    const first = reads.begin();
    const later = Array.from({ length: readIndexRequestsMax }, () => repeat(reads));
    expect(answer(reads, first)).toEqual([]);
    expect(answer(reads, later[0]!)).toEqual([1]);
  });

  test("contexts differ between members, and between starts of a member", () => {
    const contexts = [
      new ReadTable({ id: 7n, incarnation: 3, retryTicks: 2 }),
      new ReadTable({ id: 7n, incarnation: 4, retryTicks: 2 }),
      new ReadTable({ id: 8n, incarnation: 3, retryTicks: 2 }),
    ].map((reads) => {
      reads.add(1);
      return Buffer.from(reads.begin()).toString("hex");
    });
    expect(new Set(contexts).size).toBe(3);
  });

  test("reads whose callers gave up are forgotten, wherever they wait", () => {
    const reads = table();
    for (const ticket of [1, 2]) reads.add(ticket);
    reads.confirm(reads.begin(), 10, 2);
    for (const ticket of [3, 4]) reads.add(ticket);
    const question = reads.begin();
    for (const ticket of [5, 6]) reads.add(ticket);
    reads.abandon([1, 3, 5]);
    reads.confirm(question, 10, 2);
    reads.confirm(reads.begin(), 10, 2);
    const ready: number[] = [];
    reads.release({ index: 10, term: 2 }, ready);
    expect(ready).toEqual([2, 4, 6]);
  });

  test("reads whose ReadIndex request was lost with the leader come first in the next one", () => {
    const reads = table();
    reads.add(1);
    reads.begin();
    reads.add(2);
    reads.forgetRequests();
    reads.confirm(reads.begin(), 4, 2);
    const ready: number[] = [];
    reads.release({ index: 4, term: 2 }, ready);
    expect(ready).toEqual([1, 2]);
  });
});

test("a read does not wait for an announced index that was lost with its leader", () => {
  const reads = table();
  reads.add(1);
  reads.confirm(reads.begin(), 15, 2);
  const ready: number[] = [];
  reads.release({ index: 12, term: 2 }, ready);
  expect(ready).toEqual([]);
  reads.release({ index: 13, term: 3 }, ready);
  expect(ready).toEqual([1]);
});

test("a second answer lowers the index of its own reads only", () => {
  const reads = table();
  const contexts = [1, 2].map((ticket) => {
    reads.add(ticket);
    const context = reads.begin();
    reads.confirm(context, 15, 2);
    return context;
  });
  reads.confirm(contexts[1]!.slice(), 12, 2);
  // A duplicate of the first answer.
  reads.confirm(contexts[1]!, 15, 2);
  const ready: number[] = [];
  reads.release({ index: 12, term: 2 }, ready);
  expect(ready).toEqual([2]);
});
