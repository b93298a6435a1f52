/** Leases during a hold. If this fails, one ends while its keep-alives are held, cannot be renewed, or ends after a confirmed renewal. */
import { expect, test } from "vitest";
import { type CoreCluster, electedCluster, electionTimeoutMs, tickMs } from "./core-cluster.js";

function clusterWithLease(): CoreCluster {
  const cluster = electedCluster(3);
  cluster.pass(tickMs);
  cluster.grant(7n, 5);
  return cluster;
}

test("a lease gets its full time after a hold", () => {
  const cluster = clusterWithLease();
  const { leases, core } = cluster.leader;
  core.state.standby.holdsLeases = true;
  cluster.pass(4_900);
  core.state.standby.holdsLeases = false;
  cluster.pass(5_000 + electionTimeoutMs);
  expect(leases.exists(7n)).toBe(true);
  cluster.pass(5 * tickMs);
  expect(leases.exists(7n)).toBe(false);
});

test("a lease can be renewed during a hold that is longer than its time", () => {
  const cluster = clusterWithLease();
  cluster.leader.core.state.standby.holdsLeases = true;
  cluster.pass(20_000);
  expect(cluster.renew(7n)).toBe(5);
});

test("a hold does not revive a lease whose end is in the log", () => {
  const cluster = clusterWithLease();
  const { leader } = cluster;
  cluster.pass(4_900);
  leader.carriesEntries = false;
  cluster.pass(4 * tickMs);
  for (const hold of [true, false]) {
    leader.core.state.standby.holdsLeases = hold;
    cluster.pass(tickMs);
  }
  const outcome = cluster.startRenewal(leader, 7n);
  cluster.settle();
  leader.carriesEntries = true;
  cluster.pass(electionTimeoutMs);
  expect(outcome()).toBe("gone");
});
