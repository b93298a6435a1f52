/** If these fail, a client waits forever, or gets the answer to another client's request. */
import "../../support/vitest/own-modules.js";
import { describe, expect, test, vi } from "vitest";
import { isStoreError, storeError } from "../../../src/base/etcd/errors.js";
import type { Clock } from "../../../src/core/ports/clock.js";
import { LeaderWatch } from "../../../src/member/cluster/leader-watch.js";
import { Waiter, WaitTable } from "../../../src/member/requests/waiters.js";

vi.mock("../../../src/base/limits.js", async (original) => {
  const real = (await original()) as typeof import("../../../src/base/limits.js");
  return { ...real, limits: { ...real.limits, waitPlacesMax: 8_192 } };
});

function waitIn<Value>(table: WaitTable<Value>, untilMs: number): Waiter<Value> {
  const waiter = new Waiter<Value>(0, untilMs);
  table.add(waiter);
  return waiter;
}

describe("waiting requests", () => {
  test("fail in order when their deadlines pass, and the others continue to wait", async () => {
    const table = new WaitTable<string>();
    const first = waitIn(table, 10);
    const second = waitIn(table, 20);
    const third = waitIn(table, 30);
    expect(table.expire(20, () => storeError("Timeout"))).toEqual([1, 2]);
    await expect(first).rejects.toSatisfy((error) => isStoreError(error, "Timeout"));
    await expect(second).rejects.toSatisfy((error) => isStoreError(error, "Timeout"));
    expect(table.resolve(3, "done")).toBeDefined();
    await expect(third).resolves.toBe("done");
    expect(table.resolve(3, "again")).toBeUndefined();
    expect(table.size).toBe(0);
  });

  test("fail before older ones if their deadline is earlier", async () => {
    const table = new WaitTable<string>();
    const patient = waitIn(table, 7_000);
    const hasty = waitIn(table, 500);
    expect(table.expire(499, () => storeError("Timeout"))).toEqual([]);
    expect(table.expire(500, () => storeError("Timeout"))).toEqual([2]);
    await expect(hasty).rejects.toSatisfy((error) => isStoreError(error, "Timeout"));
    expect(table.expire(6_999, () => storeError("Timeout"))).toEqual([]);
    expect(table.expire(7_000, () => storeError("Timeout"))).toEqual([1]);
    await expect(patient).rejects.toSatisfy((error) => isStoreError(error, "Timeout"));
  });

  test("can be answered in any order, however many wait behind the oldest", async () => {
    const table = new WaitTable<number>();
    const oldest = waitIn(table, 0);
    const others = Array.from({ length: 5_000 }, () => waitIn(table, 0));
    const tickets = others.map((_, at) => at + 2);
    expect(table.nextTicket).toBe(5_002);
    for (const ticket of tickets.filter((ticket) => ticket % 3 === 0)) table.resolve(ticket, ticket);
    for (const ticket of tickets.filter((ticket) => ticket % 3 !== 0)) table.resolve(ticket, ticket);
    expect(table.size).toBe(1);
    table.resolve(1, 1);
    expect(await Promise.all([oldest, ...others])).toEqual([1, ...tickets]);
    expect([table.resolve(1, 0), table.resolve(5_002, 0)]).toEqual([undefined, undefined]);
    const next = waitIn(table, 0);
    expect(table.resolve(5_002, 7)).toBeDefined();
    await expect(next).resolves.toBe(7);
  });

  test("are not refused because a patient one has waited during a full ring of others", async () => {
    const table = new WaitTable<number>();
    const oldest = waitIn(table, 0);
    for (let ticket = 2; ticket <= 8_192; ticket++) {
      void waitIn(table, 0);
      table.resolve(ticket, ticket);
    }
    const next = waitIn(table, 0);
    expect(table.oldest).toBe(oldest);
    expect(table.filter(() => true)).toHaveLength(2);
    table.resolve(1, 1);
    expect([await oldest, table.size]).toEqual([1, 1]);
    expect(table.resolve(8_193, 2)).toBeDefined();
    expect(await next).toBe(2);
  });

  test("all fail when the member stops", async () => {
    const table = new WaitTable<string>();
    const waiting = [waitIn(table, 0), waitIn(table, 0)];
    table.rejectAll(storeError("Stopped"));
    for (const one of waiting) await expect(one).rejects.toSatisfy((error) => isStoreError(error, "Stopped"));
  });
});

describe("the leader watch", () => {
  function fakeClock(): { clock: Clock; fire: () => void } {
    let due: () => void = () => {};
    const clock: Clock = {
      nowMs: () => 0,
      monotonicMs: () => 0,
      every: () => () => {},
      after: (_delayMs, fire) => {
        due = fire;
        return () => {
          due = () => {};
        };
      },
    };
    return { clock, fire: () => due() };
  }

  test("waits for a leader until that leader is known, or until the time limit", async () => {
    const leaders = new LeaderWatch({ electionMs: 1_000, startedMs: 0 });
    const { clock, fire } = fakeClock();
    leaders.changed(1n, 0);
    const reached = leaders.until((leader) => leader === 2n, { limitMs: 100, clock });
    leaders.changed(0n, 10);
    leaders.changed(2n, 20);
    await expect(reached).resolves.toBe(true);
    const missed = leaders.until((leader) => leader === 3n, { limitMs: 100, clock });
    fire();
    await expect(missed).resolves.toBe(false);
  });

  test("counts a leader as lost after half an election timeout, but not during a hand-over", () => {
    const leaders = new LeaderWatch({ electionMs: 1_000, startedMs: 1_000 });
    expect([1_500, 1_501].map((nowMs) => leaders.isWithoutLeader(nowMs))).toEqual([false, true]);
    leaders.changed(1n, 5_000);
    expect(leaders.isWithoutLeader(9_000)).toBe(false);
    leaders.changed(0n, 10_000);
    expect([10_500, 10_501].map((nowMs) => leaders.isWithoutLeader(nowMs))).toEqual([false, true]);
  });

  test("names the loss of a leader as the possible cause if a request that began around it times out", () => {
    const leaders = new LeaderWatch({ electionMs: 1_000, startedMs: 0 });
    leaders.changed(1n, 10_000);
    expect(isStoreError(leaders.timeoutError(9_000), "TimeoutDueToLeaderFail")).toBe(true);
    expect(isStoreError(leaders.timeoutError(7_000), "Timeout")).toBe(true);
    expect(isStoreError(leaders.timeoutError(11_000), "Timeout")).toBe(true);
  });
});
