/** If this fails, a standby drops newer users, roles or limits, or waits although it only lags. */
import { expect, test } from "vitest";
import { utf8Bytes } from "../../../src/base/bytes.js";
import { usageLimitsKey as limits } from "../../../src/core/apply/usage-limits.js";
import { authRecords } from "../../../src/core/auth/records.js";
import { encodeNumber } from "../../../src/core/member/replicated-state.js";
import { branch, newTimeline } from "../../../src/core/timelines/timelines.js";
import { mayLackChanges } from "../../../src/extensions/standby/compare-records.js";

const { users, roles, enabled } = authRecords;

function recordsOf(authRevision: number, key: string, value: string | undefined) {
  const revision = { key: authRecords.revision, value: encodeNumber(authRevision) };
  return value === undefined ? [revision] : [revision, { key, value: utf8Bytes(value) }];
}

// The standby has revision 5, auth revision 3, and the value "own".
test.for([
  ["the same role", 5, 3, roles, "own", false],
  ["another role", 5, 4, roles, "other", true],
  ["no authentication", 5, 3, enabled, undefined, true],
  ["other limits", 5, 3, limits, "other", true],
  ["later limits", 6, 3, limits, "other", false],
  ["a later password", 6, 4, users, "other", false],
  ["another user at the same auth revision", 6, 3, users, "other", true],
] as const)("a restored primary with %s", ([, revision, authRevision, key, value, waits]) => {
  const own = { timelines: [newTimeline("a")], revision: 5, records: recordsOf(3, key, "own") };
  const timelines = branch({ ...own, revision }, newTimeline("b"), 0);
  expect(mayLackChanges({ timelines, revision, records: recordsOf(authRevision, key, value) }, own)).toBe(
    waits,
  );
});

test.for([
  ["a user that the standby has deleted", 5, 3, users, true],
  ["a role that the standby has deleted", 5, 3, roles, true],
  ["the last limit, which the standby has removed", 5, 3, limits, true],
  ["a later first limit", 6, 3, limits, false],
  ["a later user", 5, 4, users, false],
  ["authentication, which takes no auth revision", 5, 3, enabled, false],
] as const)("only the restored primary has %s", ([, revision, authRevision, key, waits]) => {
  const own = { timelines: [newTimeline("a")], revision: 5, records: recordsOf(3, key, undefined) };
  const timelines = branch({ ...own, revision }, newTimeline("b"), 0);
  const records = recordsOf(authRevision, key, "other");
  expect(mayLackChanges({ timelines, revision, records }, own)).toBe(waits);
});
