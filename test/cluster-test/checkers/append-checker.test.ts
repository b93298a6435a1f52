/** The search for cycles that `mix` leans on. If this fails, transactions that cannot have run in any order pass unseen. */
import { describe, expect, test } from "vitest";
import { type AppendTransaction, checkAppends } from "../../../cluster-test/checkers/append-checker.js";

/** A transaction that took 5 ms. */
function done(
  startedMs: number,
  reads: AppendTransaction["reads"],
  appends: AppendTransaction["appends"] = {},
): AppendTransaction {
  return { client: "c1", startedMs, endedMs: startedMs + 5, outcome: "done", reads, appends };
}

const unknown = (transaction: AppendTransaction): AppendTransaction => ({
  ...transaction,
  outcome: "unknown",
  endedMs: Number.POSITIVE_INFINITY,
});
const failed = (transaction: AppendTransaction): AppendTransaction => ({ ...transaction, outcome: "failed" });
const breaches = (...history: readonly AppendTransaction[]): readonly string[] =>
  checkAppends(history).map(({ what }) => what);

describe("the checker of appends", () => {
  test("accepts transactions one after the other", () => {
    const history = [
      done(0, { x: [], y: [] }, { x: 1, y: 2 }),
      done(10, { x: [1] }, { x: 3 }),
      done(20, { x: [1, 3], y: [2] }),
    ];
    expect(breaches(...history)).toEqual([]);
  });

  test("accepts any order of transactions that overlap", () => {
    expect(breaches(done(0, { x: [1] }), done(1, { x: [] }, { x: 1 }), done(2, { x: [] }))).toEqual([]);
  });

  test("accepts a transaction without an answer, whether it was applied or not", () => {
    const applied = unknown(done(0, { x: [] }, { x: 1 }));
    const late = unknown(done(1, { x: [], y: [] }, { y: 9 }));
    expect(breaches(applied, late, done(10, { x: [1] }, { x: 2 }), done(20, { x: [1, 2], y: [] }))).toEqual(
      [],
    );
    // It was applied long after its request.
    expect(breaches(applied, done(10, { x: [] }), done(20, { x: [1] }))).toEqual([]);
  });

  test.each<[string, readonly AppendTransaction[], string]>([
    [
      "two transactions that did not see each other (write skew)",
      [done(0, { x: [] }, { y: 1 }), done(1, { y: [] }, { x: 2 }), done(20, { x: [2], y: [1] })],
      "no order explains these transactions: T1 overwritten by (x) T2 overwritten by (y) T1",
    ],
    [
      "half of a transaction",
      [done(0, { x: [], y: [] }, { x: 1, y: 2 }), done(1, { x: [1], y: [] }), done(20, { y: [2] })],
      "no order explains these transactions: T1 read by (x) T2 overwritten by (y) T1",
    ],
    [
      "values of two transactions in different orders",
      [done(0, {}, { x: 1, y: 2 }), done(1, {}, { x: 3, y: 4 }), done(20, { x: [1, 3], y: [4, 2] })],
      "no order explains these transactions: T1 written after (x) T2 written after (y) T1",
    ],
    [
      "a stale read",
      [done(0, { x: [] }, { x: 1 }), done(10, { x: [] }), done(20, { x: [1] })],
      "no order explains these transactions: T1 ended before T2 overwritten by (x) T1",
    ],
    [
      "a stale read among others that ended meanwhile",
      [
        done(0, { x: [] }, { x: 1 }),
        done(7, { z: [] }),
        done(14, { z: [] }),
        done(30, { x: [] }),
        done(40, { x: [1] }),
      ],
      "no order explains these transactions: T1 ended before T2 overwritten by (x) T1",
    ],
    ["a lost value", [done(0, { x: [] }, { x: 1 }), done(10, { x: [] })], "1 of x is lost"],
    [
      "a value of a failed transaction",
      [failed(done(0, { x: [] }, { x: 1 })), done(10, { x: [1] })],
      "1 of x was read, but the transaction that appends it has failed",
    ],
    ["a value that nobody wrote", [done(0, { x: [7] })], "nobody appended 7 to x"],
    [
      "a value that was applied twice",
      [done(0, {}, { x: 1 }), done(10, { x: [1, 1] })],
      "x has a value twice: 1,1",
    ],
    [
      "lists of which none continues the other",
      [done(0, {}, { x: 1 }), done(1, {}, { x: 2 }), done(10, { x: [1] }), done(10, { x: [2, 1] })],
      "x was read as 1 and as 2,1",
    ],
  ])("finds %s", (_, history, what) => {
    expect(breaches(...history)).toContain(what);
  });

  test("names the transactions of a breach", () => {
    const history = [
      done(0, { x: [] }, { y: 1 }),
      done(1, { y: [] }, { x: 2 }),
      done(20, { x: [2], y: [1] }),
    ];
    expect(checkAppends(history)[0]!.operations).toEqual([history[0], history[1]]);
  });
});
