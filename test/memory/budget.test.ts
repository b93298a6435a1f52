/** If these fail, one greedy client can exhaust a member's memory or lock all others out, or a member refuses work that would fit. */
import { expect, test } from "vitest";
import { limits } from "../../src/base/limits.js";
import { type MemoryAccount, MemoryUse } from "../../src/memory/budget.js";
import { Pressure } from "../../src/memory/gauge.js";
import { FakeMemory } from "../support/fakes/fake-memory.js";

const mib = 2 ** 20;

function heapOf100() {
  const memory = new FakeMemory(100 * mib);
  const evicted: string[] = [];
  const open = (name = "") => memory.budget.open(() => evicted.push(name));
  const hold = (account: MemoryAccount, bytes: number): void => {
    memory.live.heap += bytes;
    memory.timeMs++;
    account.count(MemoryUse.Watches, bytes);
  };
  /** Takes memory until it is refused. Returns the MiB that the account then holds. */
  const leak = (account: MemoryAccount): number => {
    while (!account.isRefused) hold(account, mib / 64);
    return account.heldBytes / mib;
  };
  return { memory, budget: memory.budget, evicted, open, hold, leak };
}

test("a greedy connection gets what is measured to be free, and a modest one is served after it", () => {
  const { memory, open, leak, hold } = heapOf100();
  memory.live.heap = 10 * mib;
  const greedy = open();
  expect(leak(greedy)).toBeCloseTo(70, 0);
  expect(greedy.refusal().shown).toEqual(["Unavailable", expect.stringContaining("holds about 70.0 MiB")]);
  expect(leak(open())).toBeLessThan(0.3);
  const modest = open();
  hold(modest, 4_096);
  expect(modest.isRefused).toBe(false);
});

test("garbage is no reason to refuse", () => {
  const { memory, budget, open, hold } = heapOf100();
  const account = open();
  memory.garbageBytes = 70 * mib;
  hold(account, 20 * mib);
  expect([account.isRefused, budget.pressure, memory.collections]).toEqual([false, Pressure.None, 1]);
});

test("dead buffers are collected before they fill the container", () => {
  const { memory, budget } = heapOf100();
  memory.live.outside = 120 * mib;
  memory.garbageBytes = 40 * mib;
  budget.look();
  expect([budget.pressure, memory.collections]).toEqual([Pressure.None, 1]);
});

test("near the end of the container, garbage is collected before it reaches what the kernel needs", () => {
  const { memory, budget } = heapOf100();
  memory.live.outside = 176 * mib;
  budget.look();
  memory.garbageBytes = 6 * mib;
  budget.look();
  expect(memory.collections).toBe(2);
});

test("the garbage of a long request in tight memory is found although nothing more is counted", async () => {
  const { memory, open } = heapOf100();
  memory.live.outside = 155 * mib;
  const account = open();
  account.count(MemoryUse.Requests, mib);
  memory.garbageBytes = 20 * mib;
  await expect.poll(() => memory.garbageBytes).toBe(0);
  account.count(MemoryUse.Requests, -mib);
});

test("memory that no client holds refuses nobody and closes nothing, and a full heap is then not collected", async () => {
  const { memory, budget, open, hold } = heapOf100();
  memory.live.heap = 95 * mib;
  const account = open();
  hold(account, 2 * mib);
  budget.look();
  expect([account.isRefused, budget.evictions, memory.collections]).toEqual([false, 0, 0]);
  expect(account.reserve({}, 50 * mib)).toBeUndefined();
});

test("a measurement is made for thousands of small calls, and more often as memory fills", () => {
  const measurementsAt = (heapBytes: number): number => {
    const memory = new FakeMemory(4_096 * mib);
    memory.live.heap = heapBytes;
    const { account } = memory.call();
    for (let call = 0; call < 10_000; call++) account.note(2_048);
    return memory.measurements;
  };
  expect(measurementsAt(0)).toBe(5);
  expect(measurementsAt(3_270 * mib)).toBeGreaterThan(500);
});

test("memory that cannot be refused closes the largest holder, and no second one before a collection", async () => {
  const { memory, budget, open, hold, evicted } = heapOf100();
  const [large, other] = [open("large"), open("other")];
  hold(other, 20 * mib);
  hold(large, 70 * mib);
  memory.live.heap -= 70 * mib;
  memory.garbageBytes = 70 * mib;
  budget.look();
  memory.timeMs += 1_000;
  budget.look();
  await Promise.resolve();
  expect([evicted, large.isRefused, other.isRefused]).toEqual([["large"], true, false]);
});

test.each([
  [2, []],
  [10, ["large"]],
])("a full container with %i MiB of garbage closes %j", async (garbageMib, expected) => {
  const { memory, budget, open, evicted } = heapOf100();
  open("large").count(MemoryUse.Answers, 50 * mib);
  memory.live.outside = 172 * mib;
  memory.garbageBytes = garbageMib * mib;
  budget.look();
  await Promise.resolve();
  expect(evicted).toEqual(expected);
});

test("while memory is critical, a new connection is accepted, and closes one that came as late", async () => {
  const { memory, budget, open, evicted } = heapOf100();
  memory.live.heap = 90 * mib;
  open("early").count(MemoryUse.Connections, 50 * mib);
  for (let number = 0; number <= limits.lateConnectionsMax; number++)
    expect(open(`${number}`).isRefused).toBe(false);
  budget.look();
  await Promise.resolve();
  expect(evicted).toEqual(["0"]);
});

function jobs(memory: FakeMemory) {
  const begun: string[] = [];
  const byName = new Map<string, object>();
  const ask = (account: MemoryAccount, name: string, bytes = 5 * mib): void => {
    byName.set(name, {});
    void Promise.resolve(account.reserve(byName.get(name)!, bytes)).then(() => begun.push(name));
  };
  return { begun, ask, end: (name: string) => memory.budget.reservations.end(byName.get(name)!) };
}

test("the garbage of jobs that end at once is collected between them", async () => {
  const { memory, budget, open } = heapOf100();
  const account = open();
  let garbageBytesMax = 0;
  const run = async (job: object): Promise<void> => {
    await account.reserve(job, 5 * mib);
    memory.garbageBytes += 5 * mib;
    garbageBytesMax = Math.max(garbageBytesMax, memory.garbageBytes);
    budget.reservations.end(job);
  };
  memory.live.outside = 140 * mib;
  await Promise.all(Array.from({ length: 40 }, () => run({})));
  expect(memory.live.outside + garbageBytesMax).toBeLessThan(0.85 * memory.containerBytes);
});

test("connections get equal shares of the reservations, and a job that hangs holds up the others only for a while", async () => {
  const { memory, budget, open } = heapOf100();
  const { begun, ask, end } = jobs(memory);
  const [greedy, modest] = [open(), open()];
  for (const name of ["g1", "g2", "g3"]) ask(greedy, name);
  ask(modest, "m");
  end("g1");
  end("g2");
  await Promise.resolve();
  expect(begun).toEqual(["g1", "g2", "m"]);
  memory.timeMs += limits.reservationMsMax;
  budget.look();
  await Promise.resolve();
  expect(begun.at(-1)).toBe("g3");
});

test("while memory stays tight, writes of some kilobytes still run side by side, and large ones alone", () => {
  const { memory, budget, open } = heapOf100();
  memory.live.outside = 155 * mib;
  budget.look();
  const account = open();
  account.count(MemoryUse.Requests, 64 * 5_000);
  expect([account.pressure, account.isFlooded]).toEqual([Pressure.Tight, false]);
  for (let put = 0; put < 64; put++) expect(account.reserve({}, 15_000)).toBeUndefined();
  expect(account.reserve({}, 3 * mib)).toBeDefined();
});

test("a small job does not wait for the large ones of many connections, and does not starve them", async () => {
  const { memory, open } = heapOf100();
  const { begun, ask, end } = jobs(memory);
  for (const name of ["a", "b", "c", "d", "e"]) ask(open(), name);
  end("a");
  const modest = open();
  for (const name of ["m1", "m2", "m3"]) ask(modest, name, 1.5 * mib);
  for (const name of ["b", "m1", "m2"]) end(name);
  await Promise.resolve();
  expect(begun).toEqual(["a", "b", "m1", "m2", "c"]);
});

test("a client that does not read is slowed first, but does not wait for ever", async () => {
  const { memory, budget, open } = heapOf100();
  const { begun, ask, end } = jobs(memory);
  const [stalled, reading] = [open(), open()];
  stalled.count(MemoryUse.Answers, 10 * mib);
  for (const name of ["s1", "s2"]) ask(stalled, name);
  ask(reading, "r");
  budget.look();
  end("s1");
  end("r");
  await Promise.resolve();
  expect(begun).toEqual(["s1", "r"]);
  memory.timeMs += limits.backedUpReservationMs;
  budget.look();
  await Promise.resolve();
  expect([begun.at(-1), budget.reservations.hasWaiting]).toEqual(["s2", false]);
});
