/** --force-new-cluster. If these fail, the last member of a lost cluster keeps others in its quorum, and stands still. */
import { expect, test } from "vitest";
import { decodeRaftRequest, encodeRaftRequest, RequestField } from "../../src/core/apply/raft-request.js";
import { anonymous } from "../../src/core/auth/caller.js";
import {
  ConfChangeTransition,
  ConfChangeType,
  toConfChangeV2,
} from "../../src/core/raft/changes/conf-change.js";
import { encodeConfChangeV2, entryConfChange } from "../../src/core/raft/codec.js";
import { MemoryLog } from "../../src/core/raft/log-store.js";
import { type Entry, EntryType, emptyConfState } from "../../src/core/raft/types.js";
import { forcedTimelineEntries } from "../../src/core/timelines/timeline-start.js";
import { PlaceEntry, SiteEntry } from "../../src/gen/quorate.js";
import { loneLog } from "../../src/member/start/lone-log.js";
import { testMemory } from "../support/fakes/test-memory.js";

const empty = new Uint8Array(0);
/** A thousand seconds after the floor of revisions and terms began. */
const nowMs = Date.parse("2026-01-01T00:16:40Z");
const timeline = { hasId: false, nextId: "", parentId: "", revision: 7, nowMs, isReadOnly: true };
const normal = (index: number): Entry => ({ term: 2, index, type: EntryType.Normal, data: empty });

test("all members are removed that the log names, and no entry of its log is dropped", () => {
  const log = new MemoryLog(testMemory.pool);
  const joint = encodeConfChangeV2({
    version: 2,
    transition: ConfChangeTransition.JointExplicit,
    changes: [{ type: ConfChangeType.AddNode, nodeId: 9n }],
    context: empty,
  });
  const entries = [1, 2, 3, 4, 5].map(normal);
  entries[2] = { ...normal(3), type: EntryType.ConfChangeV2, data: joint };
  log.append(entries);
  log.setHardState({ term: 3, vote: 1n, commit: 4 });
  const confState = { ...emptyConfState, voters: [1n, 2n], learners: [5n] };
  const lone = loneLog(log, { memberId: 1n, applied: 2, confState, timeline });
  expect(lone.hardState).toEqual({ term: 10_000, vote: 0n, commit: 10 });
  // The first leaves the joint configuration, in which no single change is allowed.
  expect(lone.entries.map(({ index, term }) => [index, term])).toEqual([6, 7, 8, 9, 10].map((at) => [at, 3]));
  const changes = lone.entries.map((entry) => toConfChangeV2(entryConfChange(entry)!).changes);
  const { AddNode, RemoveNode } = ConfChangeType;
  expect(changes).toEqual([
    [],
    [{ type: AddNode, nodeId: 1n }],
    ...[2n, 5n, 9n].map((nodeId) => [{ type: RemoveNode, nodeId }]),
  ]);
  log.append(lone.entries);
  expect(log.lastIndex()).toBe(10);
});

test.each([
  ["its store", [2n], []],
  ["the end of its log", [1n, 2n], [{ type: ConfChangeType.RemoveNode, nodeId: 1n }]],
])("a member whose removal is in %s is not forced", (_where, voters, changes) => {
  const log = new MemoryLog(testMemory.pool);
  const data = encodeConfChangeV2({
    version: 2,
    transition: ConfChangeTransition.Auto,
    changes,
    context: empty,
  });
  log.append([normal(1), { ...normal(2), type: EntryType.ConfChangeV2, data }]);
  const stored = { memberId: 1n, applied: 1, confState: { ...emptyConfState, voters } };
  expect(() => loneLog(log, { ...stored, timeline })).toThrow("was removed");
});

const promotion = encodeRaftRequest({
  id: 0n,
  identity: anonymous,
  field: RequestField.Place,
  body: PlaceEntry.encode({
    step: {
      $case: "promotion",
      value: { history: "b", firstRevision: 30_000_000_000_000n, isPractice: false },
    },
  }).finish(),
});

test.each([
  ["has paused for a switchover", true, [], 1e9],
  ["lacks a promotion", true, [promotion], 3e13 + 1 + 3.6e9],
  [
    "lacks an earlier force",
    false,
    forcedTimelineEntries({ id: "b", usedRevision: 7 }, nowMs),
    1e9 + 3 + 3.6e9,
  ],
])("the revisions of lost writes are skipped if the store %s", (_what, isReadOnly, unapplied, first) => {
  const log = new MemoryLog(testMemory.pool);
  log.append([normal(1), ...unapplied.map((data, at) => ({ ...normal(2 + at), data }))]);
  const stored = { memberId: 1n, applied: 1, confState: { ...emptyConfState, voters: [1n, 2n] } };
  const { entries } = loneLog(log, { ...stored, timeline: { ...timeline, hasId: true, isReadOnly } });
  expect(SiteEntry.decode(decodeRaftRequest(entries.at(-1)!.data).body).step).toMatchObject({
    value: { firstRevision: BigInt(first) },
  });
});
