/** If this fails, a member accepts data that kills it, or refuses data for garbage, for a client, or for the program around it. */
import { expect, test } from "vitest";
import { MemoryUse } from "../../src/memory/budget.js";
import { DataGuard, type DataSizes } from "../../src/memory/data-guard.js";
import { type DataKind, hasRoom, passingShortage } from "../../src/memory/data-limit.js";
import type { ProcessOwner } from "../../src/memory/readings.js";
import { FakeMemory } from "../support/fakes/fake-memory.js";

const mib = 2 ** 20;
/** In MiB. The limit for data is 600. */
const usual = {
  keys: 0,
  deletion: 0,
  records: 0,
  rest: 100,
  heapRest: 20,
  planned: 996,
  container: 1_000,
  heap: 600,
};
type Figures = Partial<typeof usual> & { readonly wasRefused?: true };

test.for<[string, DataKind, Figures, growing: keyof typeof usual, limitMib: number]>([
  ["keys leave the reserve", "keys", {}, "keys", 600],
  ["keys leave room for their deletion", "keys", { deletion: 250 }, "keys", 350],
  ["keys share their room with records", "keys", { records: 200 }, "keys", 400],
  ["a low heap limit stands for a small container", "keys", { planned: 246 }, "keys", 100],
  ["a refusal ends well below its limit", "keys", { wasRefused: true }, "keys", 570],
  ["a rest beyond the reserve takes room", "keys", { rest: 500, deletion: 90 }, "keys", 300],
  ["a full heap stops keys", "keys", { keys: 100 }, "heapRest", 480],
  ["no rest stops a few keys", "keys", { rest: 990, heapRest: 590 }, "keys", 75],
  ["no keys stop a few records", "auth", { keys: 700 }, "records", 75],
  ["a leaking connection stops first", "manyRecords", { keys: 300 }, "records", 240],
  ["users and roles stop next", "auth", { keys: 300 }, "records", 276],
  ["leases stop before keys", "records", { keys: 300 }, "records", 288],
  ["records must fit the heap", "manyRecords", {}, "records", 412],
  ["records must fit the container", "manyRecords", { rest: 600 }, "records", 201],
  ["a high estimate of records stops records", "manyRecords", { heapRest: -200 }, "records", 432],
  ["it leaves room for keys", "keys", { records: 900, rest: -500, heapRest: -600 }, "keys", 60],
])("%s", ([, kind, figures, growing, limitMib]) => {
  const admits = (grownMib: number): boolean => {
    const all = { ...usual, ...figures, [growing]: grownMib };
    return hasRoom(
      kind,
      figures.wasRefused ?? false,
      { keyBytes: all.keys * mib, deletionBytes: all.deletion * mib, recordBytes: all.records * mib },
      { residentBytes: all.rest * mib, heapBytes: all.heapRest * mib },
      {
        plannedBytes: all.planned * mib,
        containerBytes: all.container * mib,
        heapLimitBytes: all.heap * mib,
      },
    );
  };
  expect([admits(limitMib - 1), admits(limitMib + 1)]).toEqual([true, false]);
});

/** In a container of 1,000 MiB, with a heap of 500. */
function memberWith(owner: ProcessOwner, sizes: Partial<DataSizes>, plannedMib = 1_000) {
  const memory = new FakeMemory(500 * mib);
  const { budget, containerBytes, heapLimitBytes } = memory;
  const readings = {
    heapLimitBytes,
    containerBytes,
    systemBytes: containerBytes,
    availableBytes: containerBytes,
    plannedBytes: plannedMib * mib,
  };
  const logged: string[] = [];
  const log = (_caller: string, text: string): void => void logged.push(text);
  const dataSizes = () => ({
    keys: 100,
    keyBytes: 0,
    deletionBytes: 0,
    recordBytes: 0,
    storedBytes: 0,
    cachedBytes: 0,
    ...sizes,
  });
  const admission = new DataGuard(owner, { readings, budget, dataSizes }, { info: log, warn: log });
  const shortage = (): string | undefined => {
    budget.gauge.measure();
    return admission.shortage("keys");
  };
  return { memory, shortage, logged };
}

test("counted keys are refused without a collection, with advice, and logged once", () => {
  const sizes = { keyBytes: 700 * mib };
  const { memory, shortage, logged } = memberWith("member", sizes);
  expect(shortage()).toMatch(/100 keys; delete keys and compact, or give all members more memory$/);
  expect(memberWith("program", sizes, 833).shortage()).toContain("(--max-old-space-size is 500)");
  sizes.keyBytes = 590 * mib;
  expect(shortage()).toBeDefined();
  sizes.keyBytes = 0;
  expect([shortage(), memory.collections]).toEqual([undefined, 0]);
  expect(logged).toEqual([expect.stringContaining("refusing"), expect.stringContaining("accepting")]);
});

test("garbage causes no shortage, but memory that stays does", () => {
  const { memory, shortage } = memberWith("member", { keyBytes: 100 * mib });
  memory.garbageBytes = 450 * mib;
  expect(shortage()).toBeUndefined();
  memory.live.heap = 450 * mib;
  expect([shortage(), shortage()]).toEqual(Array(2).fill(expect.stringContaining("nearly full")));
  expect(memory.collections).toBe(2);
  [memory.live.heap, memory.garbageBytes] = [0, 450 * mib];
  memory.timeMs += 1_000;
  expect(shortage()).toBeUndefined();
});

test.for([
  ["Watches", 100],
  ["Requests", 1],
] as const)("%s that fill the heap stop no write", ([use, countedMib]) => {
  const { memory, shortage } = memberWith("member", { keyBytes: 100 * mib });
  memory.live.heap = 420 * mib;
  memory.budget.bytesByUse[MemoryUse[use]] = countedMib * mib;
  shortage();
  memory.timeMs += 1_000;
  expect(shortage()).toBeUndefined();
});

test("the cache takes no room from keys", () => {
  const accepts = (cachedBytes: number): boolean => {
    const { memory, shortage } = memberWith("member", { deletionBytes: 250 * mib, cachedBytes });
    memory.live.outside = 700 * mib;
    return shortage() === undefined;
  };
  expect([accepts(100 * mib), accepts(0)]).toEqual([true, false]);
});

test.for<[string, ProcessOwner, residentMib: number, storedMib: number, requestMib: number, unknown]>([
  ["a member's backlog", "member", 910, 0, 0, passingShortage],
  ["a program with 100 keys", "program", 990, 0.1, 0, undefined],
  ["a program whose data fits once more", "program", 910, 30, 0, undefined],
  ["a program with more data", "program", 910, 50, 0, expect.stringContaining("give the program more")],
  ["a program with large requests", "program", 910, 0, 1, passingShortage],
])("a critical container: %s", ([, owner, residentMib, storedMib, requestMib, reason]) => {
  const { memory, shortage } = memberWith(owner, { storedBytes: storedMib * mib });
  memory.live.outside = residentMib * mib;
  memory.budget.bytesByUse[MemoryUse.Requests] = requestMib * mib;
  expect(shortage()).toEqual(reason);
  memory.live.outside = 0;
  expect(shortage()).toBeUndefined();
});
