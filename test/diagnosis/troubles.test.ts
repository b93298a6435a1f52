/** What members say of themselves. If this fails, `why`, `top` and the dashboard are silent about it, or etcd's clients read other words. */

import { expect, test } from "vitest";
import { newMessage } from "../../src/base/protobuf/new-message.js";
import type { MemberStatus, MemberView } from "../../src/diagnosis/cluster-view.js";
import { problemsOf } from "../../src/diagnosis/problems.js";
import { StatusResponse } from "../../src/gen/etcdserver.js";
import { type TroubleKind, withTroubles } from "../../src/net/api/maintenance/troubles.js";

const other = "http://10.0.0.9:2379";
const state = "away since noon";
const place = { endpoints: [other, "http://10.0.0.8:2379"], state };
const urls = place.endpoints.join(",");

/** Each kind with its words for etcd's clients, and the advice of `why`. */
const known: readonly (readonly [kind: TroubleKind, sentence: string, advice: string])[] = [
  [{ $case: "apart", value: "it is new" }, "apart from the cluster: it is new", "It says: it is new"],
  [
    { $case: "degraded", value: { reason: "its disk has stalled", isMitigated: true } },
    "degraded: its disk has stalled",
    "m1 is degraded: its disk has stalled",
  ],
  [
    { $case: "replaced", value: { member: "1", text: "It was replaced", advice: "Stop it" } },
    "It was replaced",
    "Stop it",
  ],
  [{ $case: "backup", value: "no space" }, "backup failed: no space", "--backup-dir"],
  [
    { $case: "rival", value: place },
    `split brain: ${urls} accepts writes too`,
    `quorate standby follow ${urls}`,
  ],
  [{ $case: "standby", value: place }, `standby at ${urls}: ${state}`, "quorate standby status"],
  [{ $case: "following", value: place }, `standby of ${urls}: ${state}`, "quorate standby promote"],
  [{ $case: "successor", value: place }, `handed over to ${urls}`, "quorate standby resume"],
  [{ $case: "saved", value: { file: "/a", count: 2 } }, "gave up 2 writes: /a", "Remove the file"],
  [{ $case: "flag", value: "--standby-of x has no effect" }, "--standby-of x has no effect", "the flag"],
  [{ $case: "fenced", value: "bad certificate" }, "fenced: bad certificate", "quorate standby resume"],
  [
    { $case: "unreachable", value: place },
    `cannot reach the other site at ${urls}: ${state}`,
    `standby forget ${urls}`,
  ],
  [
    { $case: "login", value: place },
    `cannot log in to the other site at ${urls}: ${state}`,
    "--standby flags",
  ],
  [{ $case: "clock", value: place }, `clock of the other site at ${urls}: ${state}`, "NTP"],
  [
    { $case: "quota", value: place },
    `quota too small for a failover with ${urls}: ${state}`,
    "--quota-backend-bytes",
  ],
];

function adviceFor(said: Partial<MemberStatus>): string {
  const status = {
    version: "",
    isLeader: true,
    hasLeader: true,
    raftIndex: 1,
    appliedIndex: 1,
    storeBytes: 1,
    usedBytes: 1,
  };
  const member: MemberView = {
    id: "1",
    name: "m1",
    urls: [],
    isLearner: false,
    status: { ...status, quotaBytes: 0, errors: [], troubles: [], ...said },
  };
  const problems = problemsOf({ members: [member], alarms: [], revision: "1", newestIndex: 1 });
  return problems.map(({ text, advice }) => `${text}. ${advice}`).join("\n");
}

test("each trouble is known by its kind, whatever its words are, and etcd's clients read the same words as before", () => {
  for (const [kind, sentence, advice] of known) {
    const { errors, troubles } = withTroubles(newMessage(StatusResponse, { errors: ["etcd's"] }), [{ kind }]);
    expect(errors).toEqual(["etcd's", sentence]);
    expect(adviceFor({ errors: ["etcd's", "other words"], troubles })).toContain(advice);
  }
});

test("a member's own advice about its backups replaces the usual one", () => {
  const kind = { $case: "backup", value: "a; b" } as const;
  const [advised, plain] = ["Wait", undefined].map((advice) => adviceFor({ troubles: [{ kind, advice }] }));
  expect(advised).toContain(". Wait. It says: a; b");
  expect(advised).not.toContain("--backup-dir");
  expect(plain).toContain("--backup-dir");
});

test.for<readonly [TroubleKind, string]>([
  [{ $case: "disk", value: "no inodes; Wait" }, "Delete the keys"],
  [{ $case: "degraded", value: { reason: "a stall; Wait", isMitigated: false } }, "--degraded-mitigation"],
])(
  "advice in the text of a trouble, as release 0.7 sends it, replaces the usual one: %j",
  ([kind, usual]) => {
    const advised = adviceFor({ troubles: [{ kind }] });
    expect(advised).toContain(". Wait");
    expect(advised).not.toContain(usual);
  },
);

test("a trouble that is no error is shown, and does not shift the words of the others", () => {
  const degraded = { $case: "degraded", value: { reason: "its disk is slow", isMitigated: true } } as const;
  const advice = adviceFor({
    errors: ["the moon is full"],
    troubles: [{ kind: degraded }, { kind: undefined }],
  });
  expect(advice).toContain("m1 is degraded: its disk is slow");
  expect(advice).toContain("m1 says: the moon is full");
});

test.for([
  ["protobuf, as why and top read it", undefined],
  ["JSON, as the dashboard reads it", { $case: "moon", value: { phase: 1 } } as unknown as TroubleKind],
] as const)("in an upgrade, a kind of a later member is shown from %s", ([, kind]) => {
  const troubles = [{ kind }];
  const errors = ["memberID:1 alarm:X ", "the moon is full"];
  expect(adviceFor({ errors, troubles })).toContain("m1 says: the moon is full");
  expect(adviceFor({ troubles })).toContain("m1 reports a problem. It has a later release");
});
