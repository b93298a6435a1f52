/** Histories that break the promises which mixed runs of cluster-test/ check. */
import { describe, expect, test } from "vitest";
import { type Copy, checkCopies } from "../../../cluster-test/workloads/copies.js";
import { checkSightings, checkSuccessors, type Sighting } from "../../../cluster-test/workloads/elections.js";
import { checkFreshReads, type FreshRead } from "../../../cluster-test/workloads/fresh-reads.js";
import { checkLeases, type LeaseLife, type Look } from "../../../cluster-test/workloads/leases.js";
import { checkSlots } from "../../../cluster-test/workloads/reboot-slots.js";
import { checkRegisters, type RegisterOperation } from "../../../cluster-test/workloads/registers.js";
import { checkSeams, type Seam } from "../../../cluster-test/workloads/seams.js";
import { checkFindings, type Finding } from "../../../cluster-test/workloads/service-names.js";
import { type Addition, checkSets, type SetRead } from "../../../cluster-test/workloads/sets.js";
import type { Breach } from "../../../cluster-test/workloads/workload.js";

/** An operation of 5 ms. */
const at = (startedMs: number, client = "c1") => ({ client, startedMs, endedMs: startedMs + 5 });
const textsOf = (breaches: readonly Breach[]): readonly string[] => breaches.map(({ what }) => what);

test("a member that has another value or revision than was acknowledged, or no key, is found", () => {
  const put = { key: "a", value: "1", revision: 7 };
  const check = (...found: readonly Copy[]) =>
    textsOf(checkCopies([{ ...at(0, "m2"), written: [put], found }]));
  // The put of b had no answer.
  expect(check(put, { key: "b", value: "2", revision: 8 })).toEqual([]);
  const wrong = 'a was acknowledged as "1" at revision 7, and m2 has';
  expect(check({ ...put, value: "0" })).toEqual([`${wrong} "0" at revision 7`]);
  expect(check({ ...put, revision: 8 })).toEqual([`${wrong} "1" at revision 8`]);
  expect(check()).toEqual([`${wrong} nothing`]);
});

describe("registers", () => {
  const put = (startedMs: number, value: string, revision: number | undefined): RegisterOperation => ({
    ...at(startedMs),
    action: { kind: "put", key: "a", value },
    answer: revision === undefined ? undefined : { revision, took: true, seen: undefined },
    seenRevision: 0,
  });
  const get = (
    startedMs: number,
    revision: number,
    seen: string,
    seenRevision: number,
  ): RegisterOperation => ({
    ...at(startedMs),
    action: { kind: "get", key: "a" },
    answer: { revision, took: false, seen },
    seenRevision,
  });
  const history = [put(10, "1", 5), put(20, "2", 9), get(30, 12, "2", 9)];

  test("may be written without an answer, and by others in between", () => {
    expect(checkRegisters(history)).toEqual([]);
    const lostAnswer = [put(10, "1", 5), put(20, "2", undefined), get(30, 12, "2", 9)];
    expect(checkRegisters([...lostAnswer, put(40, "3", undefined)])).toEqual([]);
  });

  test.each<[string, RegisterOperation, RegExp]>([
    ["a lost write", get(30, 12, "1", 5), /saw 1, at that revision it was 2/],
    ["a stale read", get(30, 8, "1", 5), /stands at revision 8/],
    ["a value that nobody wrote", get(30, 12, "7", 10), /a = 7\) was not requested/],
  ])("show %s", (_what, read, text) => {
    const [breach] = checkRegisters([...history.slice(0, 2), read]);
    expect(breach?.what).toMatch(text);
  });

  test("name the operations that show the breach", () => {
    const stale = get(30, 8, "1", 5);
    expect(checkRegisters([...history.slice(0, 2), stale])[0]?.operations).toEqual([history[1], stale]);
  });
});

test("a read sees what was acknowledged before it began", () => {
  const read = (seen: number): FreshRead => ({ ...at(10), acknowledged: 5, seen });
  expect(checkFreshReads([read(5), read(7)])).toEqual([]);
  expect(textsOf(checkFreshReads([read(4)]))).toEqual([
    "a read at member c1 saw revision 4, and 5 was acknowledged before it",
  ]);
});

test("a watch that begins in the past receives each event until a fault ends it", () => {
  const seam = (...received: number[]): Seam => ({ ...at(10), written: [5, 7, 8], received });
  expect(checkSeams([seam(5, 7, 8), seam(5), seam()])).toEqual([]);
  for (const wrong of [seam(7, 8), seam(5, 8), seam(5, 5, 7)]) expect(checkSeams([wrong])).toHaveLength(1);
});

test("a set loses no element, and has none that was not added", () => {
  const add = (startedMs: number, element: number, revision: number | undefined): Addition => ({
    ...at(startedMs),
    kind: "add",
    set: 0,
    element,
    revision,
  });
  const read = (startedMs: number, revision: number, ...elements: readonly number[]): SetRead => ({
    ...at(startedMs),
    kind: "read",
    set: 0,
    revision,
    elements,
    serializable: false,
  });
  const added = [add(10, 1, 4), add(20, 2, undefined), add(30, 3, 6)];
  expect(checkSets([...added, read(21, 4, 1), read(40, 6, 1, 3), read(40, 7, 1, 2, 3)])).toEqual([]);
  const stale: SetRead = { ...read(50, 5, 1), serializable: true };
  expect(checkSets([...added, stale])).toEqual([]);
  expect(textsOf(checkSets([...added, read(50, 6, 1), read(1, 7, 1, 3)]))).toEqual([
    "3 is missing",
    "1 was read before it was added",
    "3 was read before it was added",
  ]);
  expect(textsOf(checkSets([...added, read(40, 6, 1, 2, 3), read(50, 8, 1, 3, 9)]))).toEqual([
    "nobody added 9",
    "2 is missing",
  ]);
});

describe("leases", () => {
  const look = (askedMs: number, keys: number, term = 2): Look => ({
    askedMs,
    answeredMs: askedMs + 5,
    term,
    keys,
  });
  const life = (looks: readonly Look[], more: Partial<LeaseLife> = {}): LeaseLife => ({
    ...at(0),
    ttlMs: 2_000,
    keys: 2,
    confirmedMs: 1_000,
    renewedMs: 1_005,
    looks,
    revoked: "no",
    revived: false,
    ...more,
  });
  const textOf = (one: LeaseLife): readonly string[] => textsOf(checkLeases([one]));
  /** The keys are there for a minute. */
  const longLooks = (termAt: (ms: number) => number): readonly Look[] =>
    Array.from({ length: 240 }, (_, index) => look(1_000 + 250 * index, 2, termAt(250 * index)));

  test("end in time", () => {
    expect(textOf(life([look(1_100, 2), look(3_000, 0)]))).toEqual([]);
    // Each new leader may start with the whole time.
    expect(textOf(life(longLooks((ms) => Math.floor(ms / 15_000))))).toEqual([]);
  });

  test("end neither early nor long after their time, and whole", () => {
    expect(textOf(life([look(2_500, 0)]))).toEqual(["the keys vanished 427 ms early"]);
    expect(textOf(life([look(3_100, 1), look(3_200, 0)]))).toEqual(["only 1 of 2 keys were left"]);
    expect(textOf(life(longLooks(() => 2)))).toEqual(["the keys were still there 57675 ms after their time"]);
    expect(textOf(life([look(1_500, 0)], { revoked: "yes" }))).toEqual([]);
    expect(textOf(life([look(1_500, 2), look(3_100, 0)], { revoked: "yes" }))).toEqual([
      "the keys stayed after the lease was revoked",
    ]);
    expect(textOf(life([look(3_100, 0)], { revived: true }))).toEqual([
      "the lease was renewed after its end",
    ]);
  });
});

test("observers of an election see the leaders in order", () => {
  const sighting = (client: string, fence: bigint, revision: bigint): Sighting => ({
    ...at(0, client),
    fence,
    revision,
    value: "1",
    isKnown: true,
  });
  const right = [sighting("a", 5n, 5n), sighting("a", 5n, 9n), sighting("b", 5n, 5n), sighting("a", 8n, 8n)];
  expect(checkSightings(right)).toEqual([]);
  expect(textsOf(checkSightings([...right, sighting("a", 5n, 9n)]))).toEqual([
    "a saw the leader of revision 5 after that of 8",
  ]);
  expect(textsOf(checkSightings([...right, sighting("a", 8n, 7n)]))).toEqual([
    "a saw the value of a leader go back",
  ]);
  expect(textsOf(checkSightings([{ ...sighting("a", 5n, 5n), isKnown: false }]))).toEqual([
    "no candidate has the value 1",
  ]);
});

test("no leader goes on after an observer has seen the next one", () => {
  const sighting = (startedMs: number, fence: bigint): Sighting => ({
    ...at(startedMs, "observer"),
    fence,
    revision: fence,
    value: "1",
    isKnown: true,
  });
  const lead = { ...at(10), fence: 5n, confirmedMs: 30 };
  expect(checkSuccessors([lead], [sighting(20, 5n), sighting(40, 8n)])).toEqual([]);
  expect(textsOf(checkSuccessors([lead], [sighting(20, 8n)]))).toEqual([
    "observer saw the leader of revision 8 while that of 5 still led",
  ]);
  // The answer that made it the leader may have come late.
  expect(checkSuccessors([{ ...lead, startedMs: 30 }], [sighting(20, 8n)])).toEqual([]);
});

test("no more machines are away than there are slots", () => {
  const aways = [at(0, "a"), at(2, "b"), at(5, "c")];
  expect(checkSlots(aways, 2)).toEqual([]);
  const fourth = at(6, "d");
  expect(checkSlots([...aways, fourth], 2)).toEqual([
    { what: "3 machines were away at once", operations: [aways[1], aways[2], fourth] },
  ]);
});

test("a service has the addresses that are registered, and no others", () => {
  const finding = (found: readonly string[], more: Partial<Finding>): Finding => ({
    ...at(0),
    found,
    unknown: [],
    expected: undefined,
    ...more,
  });
  expect(checkFindings([finding(["a:1", "b:2"], {}), finding(["a:1"], { expected: ["a:1"] })])).toEqual([]);
  const wrong = [finding(["x:1"], { unknown: ["x:1"] }), finding(["a:1", "b:2"], { expected: ["a:1"] })];
  expect(textsOf(checkFindings(wrong))).toEqual([
    "c1 found x:1, which nobody registered",
    "c1 still finds a:1,b:2 instead of a:1",
  ]);
});
