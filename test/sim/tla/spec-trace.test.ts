/** If this fails, runs of the simulator can no longer be compared with the specification of etcd's Raft. */
import { expect, test } from "vitest";
import { traceForSpec } from "./spec-run.js";

const kinds = `
  Answered ApplyConfChange BecomeCandidate BecomeLeader
  ChangeConf Commit DuplicateMessage InitState Persisted
  Ready ReceiveAppendEntriesRequest ReceiveAppendEntriesResponse ReceiveRequestVoteRequest
  ReceiveRequestVoteResponse ReceiveSnapshot Replicate SendAppendEntriesRequest
  SendAppendEntriesResponse SendRequestVoteRequest SendRequestVoteResponse SendSnapshot
`
  .trim()
  .split(/\s+/);

/** A member that was away needs a snapshot. */
const shortLog = { snapshotCount: 5, catchUpEntries: 1 };

test("a trace has each kind of event that the specification knows", async () => {
  const names = new Set<string>();
  const crashes = ["kill", "power", "partition", "membership"] as const;
  for (const [seed, faults] of [
    [1, crashes],
    [2, crashes],
    [3, crashes],
    [4, ["duplication"]],
  ] as const) {
    const { events, result } = await traceForSpec(seed, { faults: new Set(faults), ...shortLog });
    expect(result.violations).toEqual([]);
    for (const { name } of events) names.add(name);
  }
  expect([...names]).toEqual(expect.arrayContaining(kinds));
});
