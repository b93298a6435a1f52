/** The decisions of a process without usable data. A wrong one forms a second cluster, or replaces the last copy. */
import { expect, test } from "vitest";
import { nextStep, type OwnSituation } from "../../../src/core/lifecycle/next-step.js";
import {
  emptyState,
  type Heard,
  type OldData,
  type WaitingProcess,
} from "../../../src/core/lifecycle/waiting.js";
import type { MemberRecord } from "../../../src/core/membership/member-record.js";
import type { ClusterDirectory, MemberOrigin } from "../../../src/core/ports/peer-rpcs.js";

const agreement = { dataIds: ["a", "b", "c"], backup: "", revisionBump: 0 };

function processOf(name: string, change: Partial<WaitingProcess> = {}): WaitingProcess {
  const flags = { token: "token", initialCluster: "a,b,c" };
  return { name, ...flags, dataId: name, hasData: false, state: emptyState, agreement: undefined, ...change };
}

const at = (name: string) => ({ name, at: { url: `http://${name}` } });
const waiting = (name: string, change?: Partial<WaitingProcess>): Heard => ({
  kind: "waiting",
  ...at(name),
  process: processOf(name, change),
});
const silent = (name: string): Heard => ({ kind: "silent", ...at(name), error: "timeout" });
const byService = (heard: Heard): Heard => ({ ...heard, name: undefined });

const origin = {
  dataIds: { 1: "a", 2: "b" },
  forcedId: "",
  terms: [{ term: 2, first: 4, last: 30, checksum: 0 }],
};
const record = { id: 1n, name: "a", peerUrls: ["http://a"], clientUrls: ["http://a:2379"], isLearner: false };

function member(
  name: string,
  change: { clusterId?: bigint; origin?: Partial<MemberOrigin>; a?: Partial<MemberRecord> } = {},
): Heard {
  const directory: Partial<ClusterDirectory> = {
    clusterId: change.clusterId ?? 7n,
    members: [{ ...record, ...change.a }],
    origin: { ...origin, dataId: name, sinceMs: 0, isRestored: false, survivors: [], ...change.origin },
  };
  return { kind: "member", ...at(name), directory: directory as ClusterDirectory };
}

const empty: OwnSituation = {
  self: processOf("a"),
  peerUrls: ["http://a"],
  initialNames: ["a", "b", "c"],
  oldData: undefined,
  agreed: undefined,
  isStateFresh: true,
};
const agreed = { ...empty, self: processOf("a", { agreement }), agreed: { clusterId: 7n, memberId: 1n } };
const oldData: OldData = { kind: "damaged", clusterId: 7n, origin, dataId: "a" };
const damaged = { ...empty, oldData };
const unreadable = { ...empty, oldData: { ...oldData, clusterId: undefined, origin: undefined } };
const [b, c] = [waiting("b"), waiting("c")];
const awaited = { a: { clientUrls: [] } };
const foreign = { origin: { dataIds: { 1: "x", 2: "y" } } };
const diverged = { origin: { terms: [{ term: 3, first: 21, last: 50, checksum: 0 }] } };

test.each<[string, OwnSituation, Heard[], string]>([
  ["all are empty", empty, [b, c], "(agree)"],
  ["its own URL is unreachable", empty, [silent("a"), b, c], "(agree)"],
  ["the backups were read long ago", { ...empty, isStateFresh: false }, [b, c], "(readState)"],
  ["an initial member is silent", empty, [b, silent("c")], "no answer from c (timeout)"],
  ["a later member is silent", empty, [b, c, byService(silent("d"))], "no answer from http://d"],
  ["a later member runs", empty, [b, c, byService(member("d"))], "(join)"],
  ["a later member has old data", empty, [b, c, byService(waiting("d", { hasData: true }))], "data at d"],
  ["it is a later member", { ...empty, self: processOf("d") }, [waiting("a"), b, c], "d is not in"],
  ["a twin has its URL", empty, [waiting("a", { dataId: "x" }), b, c], "two processes have the name a"],
  ["DNS is outdated", empty, [b, waiting("c", { name: "b" })], "b answers at http://c"],
  ["tokens differ", empty, [b, waiting("c", { token: "x" })], "c has another --initial-cluster-token"],
  ["lists differ", empty, [b, waiting("c", { initialCluster: "c" })], "c has another --initial-cluster"],
  [
    "one has backups",
    empty,
    [b, waiting("c", { state: { ...emptyState, waitReason: "backups" } })],
    "at c, backups",
  ],
  ["one has not looked for backups", empty, [b, waiting("c", { state: undefined })], "agreement of c"],
  [
    "only one would restore",
    empty,
    [b, waiting("c", { state: { ...emptyState, backup: "x" } })],
    "different states",
  ],
  ["a majority has agreed", agreed, [waiting("b", { agreement }), c], "agreement of c"],
  ["all have agreed", agreed, [waiting("b", { agreement }), waiting("c", { agreement })], "(bootstrap)"],
  ["one was wiped since", agreed, [waiting("b", { agreement }), waiting("c", { dataId: "x" })], "(withdraw)"],
  [
    "one was wiped, and one may have started",
    agreed,
    [silent("b"), waiting("c", { dataId: "x" })],
    "no answer",
  ],
  [
    "one has yet to withdraw",
    empty,
    [waiting("b", { agreement }), waiting("c", { dataId: "x" })],
    "agreement of b",
  ],
  ["the agreed cluster awaits it", agreed, [member("b", awaited), silent("c")], "(bootstrap)"],
  ["it has joined the agreed cluster before", agreed, [member("b", awaited), member("c")], "(join)"],
  ["another cluster awaits its id", agreed, [member("b", { ...awaited, clusterId: 8n }), c], "(join)"],
  ["it was wiped before it had joined", empty, [member("b", awaited), c], "(join)"],
  ["two clusters answer", empty, [member("b"), member("c", { clusterId: 8n })], "b in 7, c in 8"],
  ["two clusters have one id", empty, [member("b"), member("c", foreign)], "different clusters"],
  ["damaged, beside its cluster", damaged, [member("b"), silent("c")], "(join)"],
  ["damaged, beside empty members", damaged, [b, c], "no member of its cluster answers"],
  ["damaged, beside another cluster", damaged, [member("b", { clusterId: 8n }), c], "not shown"],
  ["damaged, beside another one with its id", damaged, [member("b", foreign), c], "not shown"],
  ["damaged, beside a diverged log", damaged, [member("b", diverged), c], "not shown"],
  ["unreadable", unreadable, [member("b"), c], "not shown"],
  [
    "unreadable, after a repair",
    unreadable,
    [member("b", { a: { clientUrls: [], isLearner: true } }), c],
    "(join)",
  ],
])("%s", (_name, own, heard, expected) => {
  const step = nextStep(own, heard);
  expect(step.kind === "wait" ? step.reason.text : `(${step.kind})`).toContain(expected);
});

test("a restore takes the largest bump, so that a slow clock reuses no revision", () => {
  const bump = (revisionBump: number) => ({ state: { waitReason: "", backup: "x", revisionBump } });
  const own = { ...empty, self: processOf("a", bump(1)) };
  expect(nextStep(own, [waiting("b", bump(3)), waiting("c", bump(2))])).toEqual({
    kind: "agree",
    agreement: { ...agreement, backup: "x", revisionBump: 3 },
  });
});
