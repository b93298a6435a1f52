/** If these fail, a repaired member does not come back, or comes back as one that has acknowledged entries before. */

import { expect, test } from "vitest";
import type { OwnData } from "../../../src/core/identity/lineage.js";
import type { MemberRecord } from "../../../src/core/membership/member-record.js";
import type { ClusterDirectory } from "../../../src/core/ports/peer-rpcs.js";
import { identityOfEmpty } from "../../../src/server/bootstrap/join.js";
import { findSuccessor } from "../../../src/server/bootstrap/successor.js";
import { parseServerUrls } from "../../../src/server/flags/urls.js";

const learner: MemberRecord = {
  id: 7n,
  peerUrls: ["http://localhost:2380"],
  isLearner: true,
  name: "",
  clientUrls: [],
};

const self = {
  name: "m1",
  peerUrls: parseServerUrls(["http://LocalHost:2380"]),
  own: { clusterId: 9n, memberId: 1n },
  isDamaged: true,
};
const origin = {
  dataId: "b",
  dataIds: { 1: "a", 2: "b", 3: "c" },
  forcedId: "",
  sinceMs: 0,
  isRestored: false,
  survivors: [],
};

function answer(said: Partial<ClusterDirectory>): ClusterDirectory {
  const rest = {
    clusterVersion: undefined,
    release: "3.7.0",
    isSettled: true,
    switchedTo: "",
    backups: undefined,
  };
  return { ...rest, clusterId: 9n, members: [learner], origin, ...said };
}

/** The successor of member 1 of cluster 9, if a member of `clusterId` knows `member`. */
function found(member: Partial<MemberRecord>, clusterId = 9n): bigint | undefined {
  const answers = [[], [{ ...learner, ...member }]].map((members) => answer({ clusterId, members }));
  return findSuccessor({ ...self, data: origin }, answers)?.identity.memberId;
}

test("the successor of a member is the new learner at its address, also if not all others know it yet", () => {
  expect(found({})).toBe(7n);
});

test.each([
  ["has started before", { clientUrls: ["http://localhost:2379"] }],
  ["has a vote", { isLearner: false }],
  ["is the member itself", { id: 1n }],
  ["has another address", { peerUrls: ["http://localhost:2381"] }],
])("a member that %s is no successor", (_why, member) => {
  expect(found(member)).toBeUndefined();
});

test("a learner of another cluster is no successor", () => {
  expect(found({}, 8n)).toBeUndefined();
});

test.each<[string, OwnData, Partial<ClusterDirectory>, string | undefined]>([
  ["its own cluster", origin, {}, "damaged"],
  ["a forced cluster", origin, { origin: { ...origin, forcedId: "f" } }, "unproven"],
  ["a release that tells no origin", origin, { origin: undefined }, "unproven"],
  [
    "members that have heard of none that it knows",
    origin,
    { origin: { ...origin, dataIds: { 4: "d" } } },
    "unproven",
  ],
  [
    "a second bootstrap that it has called",
    origin,
    { origin: { ...origin, dataIds: { 1: "a", 2: "x" } } },
    undefined,
  ],
  ["any cluster, with an unreadable lineage", undefined, {}, "unproven"],
  ["any cluster, without data", "empty", {}, "empty"],
])("what becomes of the damaged data of a member that is repaired by %s", (_who, data, said, oldData) => {
  expect(findSuccessor({ ...self, data }, [answer(said)])?.oldData).toBe(oldData);
});

const awaited = { ...learner, id: 1n, name: "m1", isLearner: false };
const joined = {
  ...awaited,
  id: 2n,
  name: "m2",
  peerUrls: ["http://m2:2380"],
  clientUrls: ["http://m2:2379"],
};

test.each([
  ["waits for it", { members: [awaited, joined] }],
  ["has other flags, and no cluster yet", { clusterId: 8n, members: [awaited] }],
])("an empty member starts beside a peer that %s", (_what, said) => {
  expect(identityOfEmpty(self, [answer(said)])).toEqual(self.own);
});

test.each([
  [
    "has a shorter list",
    { clusterId: 8n, members: [joined, learner] },
    "join it, start this member with --initial-cluster-state=existing",
  ],
  ["has removed it", { members: [joined] }, "quorate member add m1 --learner --auto-promote"],
  [
    "knows it under a later id",
    { members: [joined, { ...learner, clientUrls: ["http://m1:2379"] }] },
    '"quorate member repair 7 --endpoints=http://m2:2379"',
  ],
  [
    "was restored",
    { members: [awaited], origin: { ...origin, isRestored: true } },
    "restore this one from the same file",
  ],
])("an empty member bootstraps nothing beside a peer that %s", (_what, said, advice) => {
  expect(() => identityOfEmpty(self, [answer(said)])).toThrow(advice);
});
