/** If this fails, the members of one program outgrow its container together, or a member outgrows a container that has shrunk. */
import "../support/vitest/own-modules.js";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { silentLogger } from "../../src/base/logger.js";
import { DataGuard } from "../../src/memory/data-guard.js";
import { Pressure } from "../../src/memory/gauge.js";
import { Memory } from "../../src/memory/memory.js";
import { divideMemory } from "../../src/memory/shares.js";
import { FakeReadings } from "../support/fakes/fake-memory.js";

const mib = 2 ** 20;

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function container(sizeMib: number, members: number) {
  const readings = new FakeReadings(sizeMib * mib);
  const memory = new Memory(readings, () => {});
  const { shares } = memory;
  const tenants = Array.from({ length: members }, () => memory.join());
  return { readings, memory, shares, tenants, [Symbol.dispose]: () => tenants.map(({ close }) => close()) };
}

test("members divide the container, and get the part of one that stops", () => {
  using three = container(1_056, 3);
  const { shares, tenants } = three;
  const alone = divideMemory(1_056 * mib);
  expect(shares.blockCacheBytesMax).toBe(alone.blockCacheBytesMax / 3);
  expect(shares.reusedBytesMax).toBe(alone.reusedBytesMax);
  tenants[0]!.close();
  tenants[0]!.close();
  expect(shares.blockCacheBytesMax).toBe(alone.blockCacheBytesMax / 2);
  tenants[1]!.close();
  expect(shares).toEqual(alone);
  expect(vi.getTimerCount()).toBe(1);
  tenants[2]!.close();
  expect(vi.getTimerCount()).toBe(0);
});

test("members share one room for data, in which the copies of other threads count once", () => {
  using three = container(996, 3);
  const { memory, tenants } = three;
  const each = {
    keys: 1,
    keyBytes: 80 * mib,
    deletionBytes: 80 * mib,
    recordBytes: 20 * mib,
    storedBytes: 0,
    cachedBytes: 0,
  };
  for (const tenant of tenants) tenant.holds(() => each);
  const admission = new DataGuard("program", memory, silentLogger);
  memory.copiedBytes = 59 * mib;
  expect(admission.shortage("keys")).toBeUndefined();
  memory.copiedBytes = 61 * mib;
  expect(admission.shortage("keys")).toContain("nearly full: 3 keys");
  tenants[0]!.close();
  expect(admission.shortage("keys")).toBeUndefined();
});

test("shares, budget and pressure of an idle member follow the limit down and up", () => {
  using one = container(1_024, 1);
  const { readings, memory, shares } = one;
  readings.usedBytes = 205 * mib;
  for (const [sizeMib, pressure] of [
    [256, Pressure.Tight],
    [512, Pressure.None],
  ] as const) {
    readings.limitBytes = sizeMib * mib;
    vi.advanceTimersByTime(1_000);
    expect(shares).toEqual(divideMemory(sizeMib * mib));
    expect(memory.budget.passingBytesMax).toBe((sizeMib * mib) / 16);
    expect(memory.budget.pressure).toBe(pressure);
  }
});

test.each([
  [0.8, []],
  [0.86, [0, 2]],
])(
  "a collection in a container that is filled to %d empties the caches of the running members %j",
  (part, expected) => {
    using three = container(256, 3);
    const emptied: number[] = [];
    for (const [at, tenant] of three.tenants.entries()) tenant.onShortage(() => emptied.push(at));
    three.tenants[1]!.close();
    three.readings.usedBytes = part * 256 * mib;
    three.memory.collect(() => {});
    expect(emptied).toEqual(expected);
  },
);
