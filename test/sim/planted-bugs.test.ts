/** The simulator must find each planted bug within a given number of seeds. If not, it would miss real bugs too. */

import { describe, test } from "vitest";
import { type PlantedBug, plantedBugs } from "../support/planted/planted-bugs.js";
import { clusterSimulator, type DegradedKind, optionsOf, type SimOverrides } from "./options.js";
import { runnerOfFile, type Search, searchedBugs } from "./runner/in-tests.js";

/** Many leases, and leaders that are partitioned or paused. */
const manyLeases: SimOverrides = {
  members: 3,
  clients: 2,
  watchers: 0,
  leaseClients: 6,
  faultEveryMs: 400,
  faults: new Set(["partition", "pause"]),
};

/** Many reads, also at leaders that are partitioned or paused. */
const manyReads: SimOverrides = {
  members: 3,
  thinkMs: 20,
  watchers: 0,
  leaseClients: 0,
  faultEveryMs: 400,
  faults: new Set(["partition", "pause"]),
};

/** Many changes of the members, one by one and by joint configurations. */
const manyChanges: SimOverrides = {
  members: 3,
  watchers: 0,
  leaseClients: 0,
  thinkMs: 40,
  faults: new Set(["membership", "joint"]),
};

/** Runs with the availability check, and few other clients. */
function degraded(members: number, ...degradedKinds: DegradedKind[]): SimOverrides {
  return { members, degradedKinds, clients: 1, watchers: 0, leaseClients: 0, faults: new Set(["degraded"]) };
}

const catchUp: SimOverrides = { faults: new Set(["catchUp"]) };
const distance: SimOverrides = { faults: new Set(["distance"]), watchers: 0, durationMs: 14_000 };
const badLink: SimOverrides = { faults: new Set(["badLink"]), watchers: 0 };
const fullQuorum: SimOverrides = { faults: new Set(["fullQuorum"]), watchers: 0 };
const firewall: SimOverrides = { faults: new Set(["firewall"]) };

interface Expectation extends Search {
  /** Options that make the bug appear earlier. */
  readonly overrides?: SimOverrides;
}

const within: Readonly<Record<PlantedBug, Expectation>> = {
  "skip-fsync": { seeds: 40, foundBy: ["candidate's term is durable"] },
  "reuse-read-context": {
    seeds: 30,
    first: 2,
    foundBy: ["read index"],
    overrides: { members: 3, thinkMs: 40, faults: new Set(["duplication", "delay", "partition"]) },
  },
  "acknowledge-append-early": { seeds: 40, foundBy: ["committed is durable"] },
  "ask-for-votes-early": { seeds: 1, foundBy: ["candidate's term is durable"] },
  "watermark-not-durable": { seeds: 40, first: 5, foundBy: ["no false alarm"] },
  "watermark-of-arriving-snapshot": {
    seeds: 60,
    first: 7,
    foundBy: ["no false alarm"],
    overrides: { members: 3, durationMs: 20_000, faults: new Set(["partition", "failpoint", "power"]) },
  },
  "forget-vote": { seeds: 40, foundBy: ["durable vote"] },
  "commit-older-term": { seeds: 30, foundBy: ["commits only its own term"] },
  "revision-goes-down": {
    seeds: 40,
    // "process": the member itself stops, because it refuses a store that is older than its own compaction.
    foundBy: ["watch reliable", "process"],
    overrides: { members: 3, keys: 3, faultEveryMs: 400, faults: new Set(["compaction", "kill"]) },
  },
  // "process": the member refuses a log that was compacted up to the entry that it would apply again.
  "apply-twice": { seeds: 5, foundBy: ["restored state", "configuration", "process"] },
  "snapshot-ahead-of-data": {
    seeds: 20,
    first: 4,
    // A follower misses one entry. What the entry did decides which check sees it first.
    foundBy: [
      "state machine safety",
      "restored state",
      "convergence",
      "committed is durable",
      "leases",
      "users",
      "hash",
    ],
    // Later the members send each other the same large messages for ever, and the simulation takes minutes.
    overrides: { durationMs: 5_000 },
  },
  "block-named-before-it-is-durable": {
    seeds: 10,
    foundBy: ["process"],
    overrides: { members: 3, faultEveryMs: 400, faults: new Set(["power"]) },
  },
  "block-file-removed-early": {
    seeds: 10,
    foundBy: ["process"],
    overrides: { members: 3, faultEveryMs: 400, faults: new Set(["kill", "compaction"]) },
  },
  "tombstone-dropped-before-put": {
    seeds: 30,
    first: 8,
    foundBy: ["reads"],
    overrides: {
      members: 1,
      keys: 60,
      watchers: 0,
      leaseClients: 0,
      faultEveryMs: 400,
      faults: new Set(["kill", "compaction"]),
    },
  },
  "apply-before-committed-elsewhere": { seeds: 3, foundBy: ["committed is durable"] },
  "half-applied-entry-seen": {
    seeds: 5,
    foundBy: ["reads"],
    overrides: { members: 3, keys: 3, thinkMs: 10, watchers: 0, leaseClients: 0, faults: new Set() },
  },
  "proposed-again-too-early": {
    seeds: 40,
    foundBy: ["applied once"],
    overrides: {
      members: 3,
      thinkMs: 10,
      watchers: 0,
      leaseClients: 0,
      faultEveryMs: 400,
      faults: new Set(["partition", "pause", "slowDisk"]),
    },
  },
  "serve-unconfirmed-read": { seeds: 5, first: 2, foundBy: ["read index"], overrides: manyReads },
  "decide-alone-among-others": { seeds: 5, first: 2, foundBy: ["read index"], overrides: manyReads },
  "progress-overtakes-events": { seeds: 10, first: 3, foundBy: ["watch bookmarkable"] },
  "event-lost-at-seam": {
    seeds: 10,
    foundBy: ["watch bookmarkable", "watch reliable"],
    overrides: { watchers: 3 },
  },
  "watch-not-held-until-review": {
    seeds: 20,
    foundBy: ["stream rights"],
    overrides: {
      members: 3,
      keys: 3,
      thinkMs: 20,
      watchers: 1,
      faults: new Set(["users", "pause", "partition"]),
    },
  },
  "watch-not-told-of-snapshot": {
    seeds: 10,
    first: 4,
    foundBy: ["watch reliable", "watch bookmarkable"],
    overrides: {
      thinkMs: 40,
      faultEveryMs: 400,
      snapshotCount: 40,
      catchUpEntries: 5,
      faults: new Set(["partition", "pause"]),
    },
  },
  "previous-pair-of-wrong-revision": { seeds: 40, foundBy: ["watch previous"] },
  "compacted-watch-goes-on": {
    seeds: 10,
    foundBy: ["watch reliable", "watch unique"],
    overrides: { members: 3, watchers: 3, faults: new Set(["compaction"]) },
  },
  "promoted-too-early": { seeds: 40, foundBy: ["promoted in time"], overrides: manyChanges },
  "removed-member-votes": { seeds: 20, first: 7, foundBy: ["removed for ever"], overrides: manyChanges },
  "two-changes-at-once": {
    seeds: 10,
    foundBy: ["one change at a time", "committed is durable"],
    overrides: manyChanges,
  },
  "election-in-old-configuration": {
    seeds: 20,
    first: 6,
    // What the torn write lost decides which check sees it first.
    foundBy: ["acknowledged writes", "leader completeness", "state machine safety"],
    overrides: { ...manyChanges, thinkMs: 80, faults: new Set(["tornChange"]) },
  },
  "change-applied-over-snapshot": {
    seeds: 5,
    foundBy: ["configuration"],
    overrides: { ...manyChanges, faults: new Set(["applyBacklog"]) },
  },
  "value-changed-on-one-disk": { seeds: 3, foundBy: ["equal keys"], overrides: { members: 3 } },
  "memory-used-again-too-early": {
    seeds: 3,
    foundBy: ["stored revisions", "watch true", "watch previous", "reads"],
    overrides: { members: 3 },
  },
  "permission-not-checked-when-applied": {
    seeds: 40,
    foundBy: ["permissions"],
    overrides: { members: 3, durationMs: 10_000, faults: new Set(["users"]) },
  },
  "gate-open-at-start": {
    seeds: 40,
    foundBy: ["anonymous watch"],
    overrides: { members: 3, durationMs: 10_000, faults: new Set(["users", "kill", "membership"]) },
  },
  "read-ignores-announced": { seeds: 40, foundBy: ["read index"], overrides: manyReads },
  "keep-alive-ignores-announced": {
    seeds: 30,
    foundBy: ["lease vanished", "lease kept alive"],
    overrides: { ...manyLeases, faults: new Set(["delay"]) },
  },
  "announced-before-sync": { seeds: 5, foundBy: ["committed is durable"], overrides: { members: 3 } },
  "read-ignores-reports": { seeds: 10, foundBy: ["availability"], overrides: catchUp },
  "old-report-bounds-read": { seeds: 20, foundBy: ["read index"], overrides: manyReads },
  "announced-to-lagging-follower": { seeds: 10, first: 4, foundBy: ["availability"], overrides: catchUp },
  "list-ignores-announced": { seeds: 40, foundBy: ["lease listed"], overrides: firewall },
  "waiting-keep-alive-holds-nothing": { seeds: 40, foundBy: ["lease held"], overrides: catchUp },
  "election-within-lease-window": { seeds: 5, foundBy: ["lease kept alive"], overrides: firewall },
  "renewal-window-too-long": { seeds: 30, foundBy: ["lease ended early"], overrides: firewall },
  "renewal-drops-extension": { seeds: 30, foundBy: ["lease ended early"], overrides: firewall },
  "full-time-granted-again": { seeds: 10, foundBy: ["remaining time"] },
  "lease-ended-by-old-leader": { seeds: 40, foundBy: ["deposed leader"], overrides: manyLeases },
  "keep-alive-by-old-leader": {
    seeds: 20,
    foundBy: ["lease vanished", "lease kept alive", "lease ended early"],
    overrides: manyLeases,
  },
  "keep-alive-after-old-confirmation": {
    seeds: 60,
    foundBy: ["lease kept alive", "lease vanished", "lease ended early", "lease answers"],
    // Among three voters, the first write that a partitioned leader announces ends its immediate answers, and hides the bug.
    overrides: { ...manyLeases, members: 5 },
  },
  "keep-alive-after-suspension": {
    seeds: 100,
    first: 52,
    foundBy: ["lease kept alive", "lease vanished", "lease ended early"],
    overrides: { ...manyLeases, faults: new Set(["suspend"]) },
  },
  "keep-alive-before-checkpoint-is-back": { seeds: 10, foundBy: ["remaining time"], overrides: manyLeases },
  "apply-waits-for-own-disk": { seeds: 3, foundBy: ["availability"], overrides: degraded(3, "stalledDisk") },
  "degradation-ignored": { seeds: 3, foundBy: ["availability"], overrides: degraded(3, "cutOff") },
  "silent-drop-not-relayed": {
    seeds: 40,
    foundBy: ["availability"],
    overrides: degraded(3, "cutFromLeader"),
  },
  "proposal-repeated-through-relay": {
    seeds: 10,
    first: 2,
    foundBy: ["applied once"],
    overrides: degraded(3, "cutFromLeader"),
  },
  "dead-leader-awaited": { seeds: 5, foundBy: ["availability"], overrides: degraded(3, "killed") },
  "writes-resume-during-campaign": { seeds: 40, foundBy: ["availability"], overrides: distance },
  "overdue-read-answer-discarded": { seeds: 10, first: 3, foundBy: ["availability"], overrides: distance },
  "round-trip-ignored": { seeds: 5, foundBy: ["availability"], overrides: distance },
  "store-ahead-of-log": { seeds: 3, foundBy: ["store behind log"], overrides: degraded(3, "stalledLog") },
  "proposed-write-redirected": { seeds: 5, foundBy: ["at most once"], overrides: degraded(3, "deaf") },
  "forwarded-write-repeated": { seeds: 20, foundBy: ["at most once"], overrides: degraded(3, "stalledLog") },
  "cancelled-write-proposed": { seeds: 40, foundBy: ["cancelled writes"], overrides: manyReads },
  "relayed-link-counted": { seeds: 40, foundBy: ["quorum kept"], overrides: badLink },
  "queue-taken-for-cut": { seeds: 5, foundBy: ["busy link"], overrides: badLink },
  "only-own-disk-counted": { seeds: 10, foundBy: ["quorum has room"], overrides: fullQuorum },
  "full-follower-takes-all": { seeds: 40, foundBy: ["quorum has room"], overrides: fullQuorum },
  "full-follower-blocks-quorum": { seeds: 10, foundBy: ["quorum has room"], overrides: fullQuorum },
  "full-leader-stays": { seeds: 10, foundBy: ["quorum has room"], overrides: fullQuorum },
  "forwarding-loop": {
    seeds: 10,
    foundBy: ["one hop"],
    // With more writes, two members lag at the same time.
    overrides: { ...degraded(5, "stalledLog"), clients: 3, thinkMs: 10, durationMs: 16_000 },
  },
  "lease-kept-by-followers": { seeds: 5, foundBy: ["leases", "state machine safety"] },
};

/** Those that are cheap to find, with the file that has the check. */
const searched = searchedBugs(plantedBugs, [
  "skip-fsync", // raft-checks.ts
  "acknowledge-append-early",
  "watermark-not-durable", // watermark-checks.ts
  "promoted-too-early", // configuration-checks.ts
  "read-ignores-announced", // state-checks.ts
  "cancelled-write-proposed", // client-checks.ts
  "previous-pair-of-wrong-revision", // watch-checks.ts
  "permission-not-checked-when-applied", // user-checks.ts
  "silent-drop-not-relayed", // availability-checks.ts
  "waiting-keep-alive-holds-nothing", // slow-catch-up.ts
  "list-ignores-announced", // firewall.ts
  "relayed-link-counted", // bad-link.ts
  "writes-resume-during-campaign", // distance.ts
  "full-follower-takes-all", // full-quorum.ts
]);

const { passing, search, expectPlantable } = runnerOfFile(clusterSimulator);

describe("a planted bug is found", () => {
  for (const bug of searched) {
    const { overrides = {}, ...expected } = within[bug];
    test(`${bug}, within ${expected.seeds} seeds`, async () => {
      const { seed, simulatedMs } = await search(expected, { ...overrides, bug });
      // Without the planted bug, the same seed must succeed. Later faults had no part in the failure.
      const durationMs = Math.min(optionsOf(seed, overrides).durationMs, Math.ceil(simulatedMs));
      await passing(seed, { ...overrides, durationMs });
    });
  }
});

test.each(plantedBugs)("%s can still be planted", async (bug) => {
  // Only this fault brings routers.
  await expectPlantable({ ...degraded(3, "slowDisk"), durationMs: 0, bug });
});
