/** If these fail, the first screen is silent about what an operator looks for. */
import { expect, test } from "vitest";
import { clusterEventsOf } from "../../dashboard/src/overview/events.js";
import type { Sample } from "../../dashboard/src/overview/load-sample.js";
import type { MemberView } from "../../src/diagnosis/cluster-view.js";
import { problemsOf } from "../../src/diagnosis/problems.js";

const status = {
  version: "3.7.1",
  isLeader: true,
  hasLeader: true,
  raftIndex: 9,
  appliedIndex: 9,
  storeBytes: 90,
  usedBytes: 85,
  quotaBytes: 100,
  errors: ["backup failed: no such directory"],
  troubles: [{ kind: { $case: "backup", value: "no such directory" } as const }],
};
const members: readonly MemberView[] = ["m1", "m2", "m3"].map((name, at) => ({
  id: String(at + 1),
  name,
  urls: [],
  isLearner: false,
  status: at === 0 ? status : { ...status, isLeader: false, errors: [], troubles: [] },
}));

function samplesOf(
  ...changes: readonly (Partial<Sample> & { readonly atSeconds: number })[]
): readonly Sample[] {
  const none = { perSecond: 0 };
  const still = {
    processorPercent: 1,
    storeBytes: 1,
    memoryBytes: 1,
    reads: none,
    writes: none,
    syncs: none,
  };
  return changes.map(({ atSeconds, ...change }) => ({
    ...still,
    atMs: 1_000 * atSeconds,
    leader: "1",
    unreachable: [],
    alarms: [],
    ...change,
  }));
}

test("a store that fills up and a failing backup are named before they hurt", () => {
  const problems = problemsOf({ members, alarms: [], revision: "9", newestIndex: 9 });
  expect(problems.map(({ text }) => text)).toEqual(["The store is 85 % full", "m1 cannot save backups"]);
  const alarms = [{ memberID: "1", alarm: "NOSPACE" }];
  const full = problemsOf({ members, alarms, revision: "9", newestIndex: 9 });
  expect(full.map(({ text }) => text)).toEqual([
    "The store is full: requests that add data are refused",
    "m1 cannot save backups",
  ]);
});

test("new leaders, alarms, lost links and pauses are listed once, however many members saw them", () => {
  const seen = samplesOf(
    { atSeconds: 10 },
    { atSeconds: 20, leader: "2", unreachable: ["1"] },
    { atSeconds: 30, leader: "2", alarms: ["NOSPACE"] },
    { atSeconds: 40, leader: "2" },
  );
  const history = new Map([
    ["1", samplesOf({ atSeconds: 10 }, { atSeconds: 40, leader: "2" })],
    ["2", seen],
    ["3", seen.slice(3)],
  ]);
  expect(clusterEventsOf(members, history).map(({ atMs, text }) => `${atMs / 1_000} ${text}`)).toEqual([
    "40 m3 started",
    "40 m1 is back",
    "40 alarm NOSPACE is over",
    "30 alarm NOSPACE",
    "20 m2 leads",
    "20 m1 lost a link",
  ]);
});
