/** If these fail, the comparison with a cluster without rules overlooks a harm, or finds one where fair sharing explains a wait. */
import { describe, expect, test } from "vitest";
import { loadCaseOf } from "../../support/admission/load-case.js";
import { type Harm, harmsOf } from "../../support/admission/never-worse.js";
import type { Seen, SeenCall } from "../../support/admission/run-case.js";
import { verdictOf } from "../../support/admission/verdict.js";

/** `count` calls that start at once. Each takes `stepMs` longer than the one before it, and the last `failed` of them fail. */
function burst(count: number, { fromMs = 0, waitMs = 0, stepMs = 0, failed = 0 }): SeenCall[] {
  return Array.from({ length: count }, (_, at) => ({
    startedMs: fromMs,
    endedMs: fromMs + waitMs + stepMs * at,
    isConfirmed: at < count - failed,
  }));
}

/** The cluster can serve 100 calls a second. */
function seen(calls: readonly (readonly SeenCall[])[], leases: Partial<Seen> = {}): Seen {
  return {
    calls,
    capacities: calls.map(() => 100),
    leasesLost: 0,
    deadLeaseMs: 3_000,
    ...leases,
  };
}

function found(withRules: Seen, without: Seen): string[] {
  return harmsOf(withRules, without).map(({ kind, client }) => `${kind} ${client ?? ""}`.trim());
}

const light = burst(10, { waitMs: 100 });
const heavy = burst(300, { stepMs: 10 });
const collapsed = burst(300, { stepMs: 10, failed: 100 });

describe("under any load", () => {
  test.for([
    ["one failure more than none", { failed: 1 }, ["failures 1"]],
    ["a clearly longer wait", { waitMs: 401 }, ["wait 1"]],
    ["a slightly longer wait", { waitMs: 400 }, []],
  ] as const)("a light client with %s", ([, change, harms]) => {
    const withRules = seen([light, burst(10, { waitMs: 100, ...change }), collapsed]);
    expect(found(withRules, seen([light, light, collapsed]))).toEqual(harms);
  });

  test("a call that was nearly late without the rules must not fail with them", () => {
    const [near, late] = [burst(10, { waitMs: 1_900 }), burst(10, { waitMs: 2_000, failed: 10 })];
    expect(found(seen([late]), seen([near]))).toEqual(["failures 0"]);
  });

  test.for([
    [14, []],
    [15, ["failures 0"]],
  ] as const)("%i failures of 100 against 10", ([failed, harms]) => {
    expect(found(seen([burst(100, { failed })]), seen([burst(100, { failed: 10 })]))).toEqual(harms);
  });

  test.for([
    [{ leasesLost: 1 }, "lost lease"],
    [{ isLeaderLost: true }, "lost leader"],
    [{ deadLeaseMs: 4_001 }, "late expiry"],
  ] as const)("%o is a harm", ([leases, harm]) => {
    expect(found(seen([light, collapsed], leases), seen([light, collapsed]))).toEqual([harm]);
  });

  test("a lease and a leader that are also lost without the rules are no harm", () => {
    const lost = seen([light, collapsed], { leasesLost: 1, isLeaderLost: true });
    expect(found(lost, lost)).toEqual([]);
  });
});

describe("a heavy client without a heavy rival", () => {
  test("is judged like a light one if the load is served without the rules", () => {
    expect(found(seen([light, collapsed]), seen([light, heavy]))).toEqual(["failures 1"]);
    expect(found(seen([light, burst(300, { stepMs: 20 })]), seen([light, heavy]))).toEqual(["wait 1"]);
  });

  test("is not judged under another load", () => {
    expect(found(seen([light, burst(300, { failed: 300 })]), seen([light, collapsed]))).toEqual([]);
  });

  test("is also one whose rival has finished", () => {
    const later = (failed: number) => burst(300, { fromMs: 4_000, stepMs: 10, failed });
    expect(found(seen([light, heavy, later(1)]), seen([light, heavy, later(0)]))).toEqual(["failures 2"]);
  });
});

describe("heavy rivals", () => {
  const second = burst(300, { waitMs: 3_000, stepMs: 10 });
  const inOrder = seen([light, heavy, second]);

  test("may share, although the first one then waits twice as long", () => {
    const shared = burst(300, { stepMs: 20 });
    expect(found(seen([light, shared, shared]), inOrder)).toEqual([]);
  });

  test("must each get their share", () => {
    expect(found(seen([light, second, heavy]), inOrder)).toEqual(["share 1"]);
  });

  test.for([
    [28, []],
    [32, ["total"]],
  ] as const)("who each get a call in %i ms", ([stepMs, harms]) => {
    const slow = burst(300, { stepMs });
    expect(found(seen([light, slow, slow]), inOrder)).toEqual(harms);
  });

  test("have no claim on the work before their first call", () => {
    const long = burst(900, { stepMs: 10 });
    const late = (stepMs: number) => burst(100, { fromMs: 6_000, stepMs });
    expect(found(seen([light, long, late(20)]), seen([light, long, late(10)]))).toEqual([]);
  });
});

test.for([[[]], [[light, []]]])("a run in which a client made no call cannot be judged: %#", ([calls]) => {
  expect(() => harmsOf(seen(calls!), seen(calls!))).toThrow("nothing to judge");
});

test.for([
  // The harm in each timing: none, a small share (x), a lost lease (l), or an election (e).
  ["-", false, "harmless"],
  ["---", true, "harmless"],
  ["-xxx", true, "harmed"],
  ["x-x-x", false, "harmed"],
  ["xx---", false, "chance"],
  ["l---", false, "lost"],
  ["e---", false, "chance"],
  ["xxe-", false, "harmed"],
  ["xeee", false, "lost"],
] as const)("the timings %s of a case (suspect: %s) are %s", async ([timings, isSuspect, kind]) => {
  const harms: Record<string, Harm[]> = {
    "-": [],
    x: [{ kind: "share", client: 2, text: "" }],
    l: [{ kind: "lost lease", client: undefined, text: "" }],
    e: [{ kind: "lost leader", client: undefined, text: "" }],
  };
  let count = 0;
  const compare = async () => ({ harms: harms[timings[count++]!]!, text: "" });
  expect((await verdictOf(loadCaseOf(1), compare, { isSuspect })).kind).toBe(kind);
  expect(count).toBe(timings.length);
});
