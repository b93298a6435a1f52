/** A leader hears a quorum but commits nothing. If these fail, locks are lost while their holders renew them, or outlive dead holders. */
import { describe, expect, test } from "vitest";
import { RequestField } from "../../../src/core/apply/raft-request.js";
import { CoreCluster, renewalTimeoutMs, type TestMember, tickMs } from "./core-cluster.js";

const lease = 7n;
const ttlSeconds = 3;
const ttlMs = ttlSeconds * 1_000;

/** Loses the acknowledgements of `member` until the result is called. */
function withoutAcknowledgements(member: TestMember): () => void {
  const turn = member.turn.bind(member);
  member.turn = () => turn().filter(({ type }) => type !== "MsgAppResp");
  return () => {
    member.turn = turn;
  };
}

describe.each([
  { reason: "an announced write", voters: 3, ageMs: 0 },
  { reason: "its checkpoint to be taken back", voters: 5, ageMs: 2_200 },
])("a keep-alive that waits for $reason", ({ voters, ageMs }) => {
  function stalled() {
    const cluster = new CoreCluster(voters);
    const leader = cluster.members[0]!;
    cluster.elect(leader);
    cluster.grant(lease, ttlSeconds);
    cluster.pass(ageMs);
    const repairs = cluster.followers.map(withoutAcknowledgements);
    cluster.submit(leader, RequestField.DeleteRange, Uint8Array.of(10, 1, 97));
    cluster.settle();
    const resume = (): void => {
      for (const repair of repairs) repair();
      cluster.pass(2 * tickMs);
    };
    return { cluster, leader, resume };
  }

  test("holds its lease beyond the TTL, and is confirmed in the end", () => {
    const { cluster, leader, resume } = stalled();
    const answer = cluster.startRenewal(leader, lease);
    cluster.pass(ttlMs + 5 * tickMs);
    expect(answer()).toBeUndefined();
    resume();
    expect(answer()).toBe(ttlSeconds);
  });

  test("holds it no more after its caller has given up", () => {
    const { cluster, leader, resume } = stalled();
    cluster.startRenewal(leader, lease);
    cluster.pass(renewalTimeoutMs + ttlMs + tickMs);
    resume();
    expect(leader.leases.exists(lease)).toBe(false);
  });

  test("holds it no more after its answer", () => {
    const { cluster, leader, resume } = stalled();
    cluster.startRenewal(leader, lease);
    cluster.pass(tickMs);
    resume();
    cluster.pass(ttlMs + 2 * tickMs);
    expect(leader.leases.exists(lease)).toBe(false);
  });

  test("does not revive a lease that had run out when it came", () => {
    const { cluster, leader, resume } = stalled();
    cluster.pass(ttlMs + 2 * tickMs);
    const answer = cluster.startRenewal(leader, lease);
    cluster.pass(2 * tickMs);
    resume();
    expect(answer()).toBe("gone");
  });
});
