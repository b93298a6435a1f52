/** Where etcd's failpoints are in a member. If this fails, etcd's own fault tests stop members at the wrong moments. */

import { afterEach, describe, expect, test } from "vitest";
import { Later } from "../../src/base/async/later.js";
import { type FailpointName, failpointNames, failpoints } from "../../src/base/etcd/failpoint.js";
import { silentLogger } from "../../src/base/logger.js";
import { RequestField } from "../../src/core/apply/raft-request.js";
import type { CoreEvent } from "../../src/core/member/events.js";
import { ampleRoom } from "../../src/core/ports/disk-headroom.js";
import type { RevisionStore } from "../../src/core/ports/revision-store.js";
import { withFailpoints } from "../../src/member/failpoints.js";
import { LeaseRouter } from "../../src/member/leases/lease-router.js";
import { noBackups } from "../../src/member/ports.js";
import { RaftOutput } from "../../src/member/raft-output.js";
import { Publisher } from "../../src/member/start/publisher.js";
import { LogBacklog } from "../../src/member/store/log-backlog.js";
import { LogCompactor } from "../../src/member/store/log-compactor.js";
import { StoreKeeper, type StoreKeeperDeps } from "../../src/member/store/store-keeper.js";
import { nodeClock } from "../../src/server/process/node-clock.js";
import { type CoreCluster, electedCluster } from "../core/lease/core-cluster.js";
import { patientClient } from "../support/fakes/callers.js";
import { testLoop } from "../support/fakes/test-loop.js";
import { testMemory } from "../support/fakes/test-memory.js";
import { fakeDriver, type Parts } from "./fakes.js";

afterEach(() => {
  for (const name of failpointNames) failpoints[name] = undefined;
});

/** From now on, adds each failpoint of `names` to `order` when it is reached. */
function record(order: string[], ...names: readonly FailpointName[]): void {
  for (const name of names) {
    failpoints[name] = () => {
      order.push(name);
      return undefined;
    };
  }
}

function ledCluster(): CoreCluster {
  const cluster = electedCluster(1);
  return cluster;
}

test("beforeApplyOneEntryNormal: the entry is committed, and has not changed anything yet", () => {
  const cluster = ledCluster();
  const { mvcc } = cluster.leader;
  const revisions: number[] = [];
  failpoints.beforeApplyOneEntryNormal = () => {
    revisions.push(mvcc.revision);
    return undefined;
  };
  cluster.put("a", 0n);
  cluster.put("b", 0n);
  expect(revisions).toEqual([1, 2]);
});

/** The lease router of the leader of `cluster`. Its events for the core go to `pushed`. */
function routerOf(cluster: CoreCluster, pushed: CoreEvent[]): LeaseRouter {
  const { core, id } = cluster.leader;
  const deps: Partial<Parts> = {
    core,
    clock: nodeClock,
    driver: fakeDriver((event) => pushed.push(event)),
    leaders: { current: id } as Parts["leaders"],
    peers: {} as Parts["peers"],
  };
  return new LeaseRouter(
    { memberId: id, requestTimeoutMs: 5_000, renewalTimeoutMs: 3_000, heartbeatMs: 100 },
    deps as Parts,
  );
}

test("beforeCheckpointInLeaseRenew: a keep-alive of an existing lease waits, that of a missing one does not", async () => {
  const cluster = ledCluster();
  cluster.grant(5n, 60);
  const pushed: CoreEvent[] = [];
  const router = routerOf(cluster, pushed);
  const { promise: over, resolve: release } = Promise.withResolvers<void>();
  failpoints.beforeCheckpointInLeaseRenew = (onSleep) => {
    onSleep?.(over);
    return undefined;
  };
  router.renewHere(5n);
  expect(await router.renew(404n, patientClient)).toBe("gone");
  expect(pushed).toEqual([]);
  release();
  await over;
  expect(pushed).toMatchObject([{ type: "renewLease", ticket: 1, lease: 5n }]);
});

describe("requests for the time left of a lease", () => {
  const here: FailpointName = "beforeLookupWhenLeaseTimeToLive";
  const forwarded: FailpointName = "beforeLookupWhenForwardLeaseTimeToLive";

  function recordingRouter(order: string[]): LeaseRouter {
    const cluster = ledCluster();
    cluster.grant(5n, 60);
    const { core, id } = cluster.leader;
    const deps: Partial<Parts> = {
      driver: fakeDriver(),
      core,
      clock: nodeClock,
      peers: {} as Parts["peers"],
      leaders: { current: id, until: async () => true } as unknown as Parts["leaders"],
      requests: {
        linearize: () => {
          order.push("confirmed");
          return Later.of(undefined);
        },
      } as unknown as Parts["requests"],
    };
    record(order, here, forwarded);
    return new LeaseRouter(
      { memberId: id, requestTimeoutMs: 5_000, renewalTimeoutMs: 3_000, heartbeatMs: 100 },
      deps as Parts,
    );
  }

  test(`${here}: the leader is confirmed, and has not looked the lease up yet`, async () => {
    const order: string[] = [];
    const times = await recordingRouter(order).times(5n, patientClient);
    expect(times).toMatchObject({ grantedSeconds: 60 });
    expect(order).toEqual(["confirmed", here]);
  });

  test(`${forwarded}: the same for a request from another member`, async () => {
    const order: string[] = [];
    expect(await recordingRouter(order).timesHere(5n, { keys: false })).toMatchObject({ grantedSeconds: 60 });
    expect(order).toEqual(["confirmed", forwarded]);
  });
});

test("beforePublishing: at each start, before the member sends any request", async () => {
  const order: string[] = [];
  record(order, "beforePublishing");
  let name = "";
  const requests = {
    linearize: async () => {
      order.push("linearize");
    },
    propose: async (field: number) => {
      order.push(`propose ${field}`);
      name = "m1";
    },
  };
  const membership = {
    member: () => ({ id: 1n, name, peerUrls: [], clientUrls: [], isLearner: false }),
    clusterVersion: "3.7.0",
  };
  const options = { memberId: 1n, name: "m1", clusterVersion: "3.7.0" };
  const deps = {
    requests,
    core: { state: { membership } },
    clock: nodeClock,
    logger: silentLogger,
  } as unknown as Parts;
  await new Publisher(options, deps).run([]);
  expect(order.slice(0, 3)).toEqual([
    "beforePublishing",
    "linearize",
    `propose ${RequestField.ClusterMemberAttrSet}`,
  ]);
});

test("applyAfterOpenSnapshot: the snapshot is installed as the store, and the state in memory is still the old one", async () => {
  const order: string[] = [];
  record(order, "applyBeforeOpenSnapshot", "applyAfterOpenSnapshot");
  const old = {
    close: async () => void order.push("old store closed"),
    freeState: () => {},
  } as unknown as RevisionStore;
  const installed = { durableApplied: { index: 9, term: 2 } } as RevisionStore;
  const cluster = ledCluster();
  const { core } = cluster.leader;
  const deps: Partial<StoreKeeperDeps> = {
    core,
    driver: fakeDriver(),
    logger: silentLogger,
    headroom: ampleRoom,
    rebuild: async () => {
      order.push("rebuilt");
      return core.state;
    },
  };
  const keeper = new StoreKeeper(old, deps as StoreKeeperDeps);
  const snapshot = {
    applied: { index: 9, term: 2 },
    install: async () => {
      order.push("installed");
      return installed;
    },
    discard: async () => {},
    keep: async () => {},
  };
  await keeper.install(snapshot, (state) => {
    expect(state).toBe(core.state);
    order.push("adopted");
  });
  expect(keeper.store).toBe(installed);
  expect(order).toEqual([
    "old store closed",
    "applyBeforeOpenSnapshot",
    "installed",
    "applyAfterOpenSnapshot",
    "rebuilt",
    "adopted",
  ]);
});

// etcd's fault tests stop a member here after a snapshot from the leader. A member that stops at its own log compactions never gets that far.
test("a member that cuts its own log reaches no failpoint of a received snapshot", async () => {
  const order: string[] = [];
  record(order, "raftBeforeSaveSnap", "raftAfterSaveSnap", "raftAfterWALRelease");
  const cluster = ledCluster();
  const { core } = cluster.leader;
  const store = { flush: async () => {}, durableApplied: { index: core.applied, term: 1 } };
  await new Promise<void>((resolve) => {
    const driver = fakeDriver();
    const log = { append: () => undefined, release: async () => resolve() };
    const context = {
      core,
      driver,
      log,
      clock: { monotonicMs: () => 0 },
      backlog: new LogBacklog(),
      flush: () => {},
      loop: testLoop(),
      logger: silentLogger,
      headroom: ampleRoom,
      memory: testMemory,
    } as unknown as Parts;
    const keeper = new StoreKeeper(store as unknown as RevisionStore, context as unknown as StoreKeeperDeps);
    Object.assign(driver, { turnNow: () => {} });
    const output = new RaftOutput({ memberId: 1n, fsync: true }, { ...context, ...withFailpoints(context) });
    new LogCompactor({ ...context, keeper, output, archive: noBackups });
    driver.report({ logCompactionDue: true });
  });
  await new Promise((resolve) => setImmediate(resolve));
  expect(order).toEqual([]);
});
