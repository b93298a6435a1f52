/** If these fail, one greedy client can exhaust a member's memory, or lock all others out. */
import { expect, test } from "vitest";
import { type MemoryAccount, MemoryBudget, MemoryUse, Reservation } from "../../src/base/memory-budget.js";

const mib = 2 ** 20;

function budgetOf100() {
  const budget = new MemoryBudget(100 * mib);
  const evicted: string[] = [];
  return { budget, evicted, open: (name: string) => budget.open(() => evicted.push(name)) };
}

/** Takes memory until it is refused. Returns the MiB that the account then holds. */
function leak(account: MemoryAccount, stepBytes = mib / 64): number {
  while (account.admits(stepBytes)) account.charge(MemoryUse.Watches, stepBytes);
  return account.heldBytes / mib;
}

test("a greedy connection gets three quarters, the next one a fifth of the rest, and a modest one is served", async () => {
  const { open, evicted } = budgetOf100();
  const greedy = open("greedy");
  expect(leak(greedy)).toBe(75);
  expect(leak(open("second"))).toBe(5);
  expect(() => greedy.take(MemoryUse.Sorts, 1)).toThrow(
    "memory budget of 100 MiB: 80 MiB are in use, 75 MiB by this connection",
  );
  open("modest").take(MemoryUse.Requests, 2 * mib);
  await Promise.resolve();
  expect(evicted).toEqual([]);
});

test("however many greedy connections come, a small request is served, at the cost of the largest", async () => {
  const { budget, open, evicted } = budgetOf100();
  for (let number = 0; budget.evictions === 0; number++) leak(open(`greedy ${number}`));
  expect(open("modest").admits(4_096)).toBe(true);
  await Promise.resolve();
  expect(evicted).toEqual(["greedy 0"]);
});

test("connections of equal size are refused, and close no other", () => {
  const { budget, open } = budgetOf100();
  for (let account = open(""); account.admits(mib / 8); account = open(""))
    account.charge(MemoryUse.Requests, mib / 8);
  expect(budget.evictions).toBe(0);
  expect(budget.usedBytes).toBeLessThan(100 * mib);
});

test("memory that cannot be refused closes the largest holder, and no second one while the first is being freed", async () => {
  const { budget, open, evicted } = budgetOf100();
  const [large, small] = [open("large"), open("small")];
  const answers = new Reservation(large, MemoryUse.Answers);
  answers.force(90 * mib);
  for (let step = 0; step < 20; step++) small.charge(MemoryUse.Answers, mib);
  expect(evicted).toEqual([]);
  await Promise.resolve();
  expect(evicted).toEqual(["large"]);
  expect(large.admits(1)).toBe(false);
  answers.release();
  expect(budget.usedBytes).toBe(20 * mib);
});

test("an event that waits for a thousand watchers counts once", () => {
  const { budget, open } = budgetOf100();
  const event = new Uint8Array(mib);
  const watchers = Array.from({ length: 1_000 }, () => open(""));
  for (const watcher of watchers) watcher.chargePart(event);
  expect(budget.usedBytes).toBeGreaterThan(mib);
  expect(budget.usedBytes).toBeLessThan(1.2 * mib);
  for (const watcher of watchers) watcher.releasePart(event);
  expect(budget.usedBytes).toBe(0);
});

test("one message at a time may be larger than the budget", () => {
  const { budget, open } = budgetOf100();
  const end = budget.overdraw(200 * mib)!;
  open("watcher").charge(MemoryUse.Answers, 200 * mib);
  expect(open("modest").admits(mib)).toBe(true);
  expect(budget.evictions).toBe(0);
  expect(budget.overdraw(200 * mib)).toBeUndefined();
  end();
  expect(budget.overdraw(200 * mib)).toBeDefined();
});

test("a connection that leaks leases is refused, also for those on their way, and another one still gets a lease", async () => {
  const { budget, open } = budgetOf100();
  const grant = (account: MemoryAccount) =>
    account.store(mib / 2, async () => {
      await Promise.resolve();
      budget.storedBytes += mib / 2;
    });
  const greedy = open("greedy");
  const grants = await Promise.allSettled(Array.from({ length: 200 }, () => grant(greedy)));
  expect(grants.filter(({ status }) => status === "fulfilled").length).toBe(125);
  await expect(grant(greedy)).rejects.toThrow("leases, users and roles take 63 MiB");
  await grant(open("modest"));
});

test("a member that has more leases than its whole budget still serves requests, so that they can be revoked", () => {
  const { budget, open } = budgetOf100();
  budget.storedBytes = 300 * mib;
  expect(open("modest").admits(10 * mib)).toBe(true);
});
