/** Answers that a member gives without the others. If these fail, it answers alone where it must ask a quorum first. */
import { describe, expect, test } from "vitest";
import type { RenewalOutcome } from "../../src/core/lease/renewal.js";
import { CoreCluster, electedCluster, electionTimeoutMs, tickMs } from "../core/lease/core-cluster.js";

/** When the monotonic clock began, by the wall clock. */
const originMs = 1_700_000_000_000;

/** As a member renews it: it looks first whether it may answer at once. */
function renew(cluster: CoreCluster, lease: bigint): RenewalOutcome | undefined {
  const kept = cluster.leader.core.renewAtOnce(lease, cluster.nowMs, originMs);
  return kept === "undecided" ? cluster.renew(lease) : kept;
}

function singleVoter(): CoreCluster {
  const cluster = electedCluster(1);
  cluster.grant(7n, 60);
  cluster.pass(tickMs);
  return cluster;
}

describe("a single voter", () => {
  test("answers alone as soon as it has applied the first entry of its term, not before", () => {
    const cluster = new CoreCluster(1);
    const { core } = cluster.members[0]!;
    expect(core.decidesAlone).toBe(false);
    core.raft.campaign();
    let turns = 0;
    for (; !core.decidesAlone; turns++) {
      const { log, role } = core.raft.state;
      expect(role === "leader" && log.term(core.applied) === core.raft.state.term).toBe(false);
      cluster.members[0]!.turn();
    }
    expect(turns).toBeGreaterThan(1);
  });

  test("renews a lease at once for its full time, and reports at once that a lease does not exist", () => {
    const cluster = singleVoter();
    cluster.pass(3_000);
    expect(cluster.leftSeconds(7n)).toBeLessThan(58);
    expect(cluster.leader.core.renewAlone(7n)).toBe(60);
    cluster.pass(tickMs);
    expect(cluster.leftSeconds(7n)).toBe(60);
    expect(cluster.leader.core.renewAlone(8n)).toBe("gone");
  });

  test("does not renew at once a lease that has a checkpoint in the log or has run out", () => {
    const cluster = singleVoter();
    const { core, leases } = cluster.leader;
    const lease = leases.find(7n)!;
    lease.remainingSeconds = 30;
    expect(core.renewAlone(7n)).toBe("undecided");
    lease.remainingSeconds = 0;
    expect(core.renewAlone(7n)).toBe(60);
    cluster.leader.paused = true;
    core.step({ type: "tick", nowMs: cluster.nowMs + 61_000 });
    core.step({ type: "tick", nowMs: cluster.nowMs + 122_000 });
    expect(core.renewAlone(7n)).toBe("undecided");
  });
});

describe("one of three voters", () => {
  function threeVoters(): CoreCluster {
    const cluster = electedCluster(3);
    cluster.grant(7n, 60);
    cluster.pass(electionTimeoutMs);
    return cluster;
  }

  test("asks the other voters first, also as the leader", () => {
    const cluster = threeVoters();
    for (const { core } of cluster.members) {
      expect(core.decidesAlone).toBe(false);
      expect(core.renewAtOnce(7n, cluster.nowMs, originMs)).toBe("undecided");
    }
    expect(renew(cluster, 7n)).toBe(60);
  });

  test("renews at once after others have confirmed it, for as long as clients go on", () => {
    const cluster = threeVoters();
    renew(cluster, 7n);
    for (let count = 0; count < 20; count++) {
      expect(cluster.leader.core.renewAtOnce(7n, cluster.nowMs, originMs)).toBe(60);
      cluster.nowMs += 30;
      cluster.settle();
    }
  });

  test("asks again after a pause, during which the others may have elected another leader", () => {
    const cluster = threeVoters();
    renew(cluster, 7n);
    const { core } = cluster.leader;
    expect(core.renewAtOnce(7n, cluster.nowMs + electionTimeoutMs / 2, originMs)).toBe("undecided");
  });

  test("asks again after its machine was suspended: then its clock has stood still, and only the wall clock shows it", () => {
    const cluster = threeVoters();
    renew(cluster, 7n);
    const { core } = cluster.leader;
    expect(core.renewAtOnce(7n, cluster.nowMs, originMs + 60_000)).toBe("undecided");
    cluster.renew(7n);
    expect(core.renewAtOnce(7n, cluster.nowMs, originMs + 60_000)).toBe(60);
  });

  test("asks again as soon as another member was asked to lead, because voters do not wait then", () => {
    const cluster = threeVoters();
    renew(cluster, 7n);
    const { leader } = cluster;
    cluster.members[2]!.paused = true;
    leader.core.step({ type: "transferLeadership", target: 3n });
    cluster.settle();
    cluster.pass(2 * electionTimeoutMs);
    expect(leader.leads).toBe(true);
    expect(renew(cluster, 7n)).toBe(60);
    expect(leader.core.renewAtOnce(7n, cluster.nowMs, originMs)).toBe("undecided");
  });
});
