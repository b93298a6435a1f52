/** If these fail, a linearizable read misses a write that was acknowledged before it. */
import { describe, expect, test } from "vitest";
import { ReadTable } from "../../src/core/member/reads.js";

function table(): ReadTable {
  return new ReadTable({ id: 7n, incarnation: 3, retryTicks: 2 });
}

describe("linearizable reads", () => {
  test("one question serves all reads that wait when it is asked, and no later ones", () => {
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
  test("a repeated question has a new context, and an answer to the first attempt is ignored", () => {
    const reads = table();
    reads.add(1);
    const first = reads.begin();
    reads.tick();
    expect(reads.canBegin).toBe(false);
    reads.tick();
    expect(reads.canBegin).toBe(true);
    const second = reads.begin();
    expect(second).not.toEqual(first);
    // A leader that was deposed since may still answer the first attempt.
    reads.confirm(first, 5, 2);
    const ready: number[] = [];
    reads.release({ index: 100, term: 2 }, ready);
    expect(ready).toEqual([]);
    reads.confirm(second, 6, 2);
    reads.release({ index: 100, term: 2 }, ready);
    expect(ready).toEqual([1]);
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

  test("reads whose question was lost with the leader come first in the next question", () => {
    const reads = table();
    reads.add(1);
    reads.begin();
    reads.add(2);
    reads.forgetQuestion();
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
