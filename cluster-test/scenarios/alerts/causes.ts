/** What the scenario does to a cluster, and the alerts that must fire then. */
import { setTimeout as delay } from "node:timers/promises";
import { postJson } from "../../../test/support/clients/http-post.js";
import type { ProcessCluster } from "../../../test/support/processes/process-cluster.js";
import type { FaultEnvironment } from "../../cluster/fault-environment.js";
import type { Route } from "../../faults/network/links.js";

interface Field {
  readonly cluster: ProcessCluster;
  readonly environment: FaultEnvironment;
  /** Of one member. */
  readonly standby: ProcessCluster;
}

export interface Cause {
  readonly name: string;
  readonly alerts: readonly string[];
  /** Returns how to end it. Its alerts must end then. */
  readonly begin: (field: Field) => Promise<() => unknown>;
}

export const slowRequests = "etcdGRPCRequestsSlow critical";
export const quotaBytes = 64 * 1024 * 1024;

async function slowLinks({ cluster, environment }: Field): Promise<() => unknown> {
  const all = Array.from({ length: cluster.count }, (_, at) => at);
  const routes = all.flatMap((from) => cluster.others(from).map((to): Route => [from, to]));
  return environment.links.impose({ routes, cut: false, delayMs: 100, jitterMs: 0, lossRate: 0 });
}

export const causes: readonly Cause[] = [
  {
    // First, because no member can be added soon after a restart.
    name: "a learner that never starts",
    alerts: ["RebuildBlocked warning"],
    begin: async ({ cluster }) => {
      await using client = cluster.connect();
      // No peer answers at a client URL.
      const { member } = await client.cluster.memberAdd([cluster.urls[0]!], { learner: true });
      return async () => {
        await using cleaner = cluster.connect();
        await cleaner.cluster.memberRemove(member!.ID);
      };
    },
  },
  {
    name: "slow links",
    alerts: ["etcdMemberCommunicationSlow warning"],
    begin: slowLinks,
  },
  {
    name: "slow disks",
    alerts: [
      "etcdHighFsyncDurations warning",
      "etcdHighFsyncDurations critical",
      "etcdHighCommitDurations warning",
      slowRequests,
      "SlowDisk warning",
    ],
    begin: async ({ cluster, environment }) => {
      const set = (failure: "lateSyncs" | "nothing"): Promise<unknown> =>
        Promise.all(
          cluster.endpoints.map((_, at) => environment.faultyDisks?.fail(cluster.plan(at), failure)),
        );
      await set("lateSyncs");
      return () => set("nothing");
    },
  },
  {
    name: "stalled disks",
    alerts: ["etcdHighNumberOfFailedProposals warning", "FailedProposals warning"],
    begin: async ({ cluster, environment }) => {
      const set = (isStalled: boolean): Promise<unknown> =>
        Promise.all(
          cluster.endpoints.map((_, at) => environment.faultyDisks?.stall(cluster.plan(at), isStalled)),
        );
      await set(true);
      // etcd's rule wants more than five failures a second at one member.
      const put = () => postJson(`${cluster.urls[0]}/v3/kv/put`, { key: "YQ==" }).catch(() => {});
      const timer = setInterval(put, 50);
      return () => {
        clearInterval(timer);
        return set(false);
      };
    },
  },
  {
    name: "one slow disk",
    alerts: ["MemberDegraded warning"],
    begin: async ({ cluster, environment }) => {
      await environment.faultyDisks?.fail(cluster.plan(0), "lateSyncs");
      return () => environment.faultyDisks?.fail(cluster.plan(0), "nothing");
    },
  },
  {
    name: "more writes than slow links carry in time",
    alerts: ["Overloaded warning"],
    begin: async (field) => {
      const heal = await slowLinks(field);
      const headers = { "Grpc-Timeout": "300m" };
      const body = JSON.stringify({ key: Buffer.alloc(200_000).toString("base64") });
      // A delete of a missing key fills the window, and not the store.
      const url = `${field.cluster.urls[0]}/v3/kv/deleterange`;
      const burst = (): void => {
        for (let at = 0; at < 60; at++)
          fetch(url, { method: "POST", headers, body })
            .then((answer) => answer.text())
            .catch(() => {});
      };
      const timer = setInterval(burst, 1_500);
      return () => {
        clearInterval(timer);
        return heal();
      };
    },
  },
  {
    name: "a leader that changes each second",
    alerts: ["etcdHighNumberOfLeaderChanges warning", "ManyLeaderChanges warning"],
    begin: async ({ cluster }) => {
      let isOver = false;
      const moving = (async () => {
        for (let at = 0; !isOver; at++) {
          await cluster.makeLeader(at % cluster.count).catch(() => {});
          await delay(1_000);
        }
      })();
      return () => {
        isOver = true;
        return moving;
      };
    },
  },
  {
    name: "a dead member",
    alerts: ["etcdMembersDown warning", "MemberDown warning", "MembersDisconnected warning"],
    begin: async ({ cluster }) => {
      await cluster.kill(0);
      return () => cluster.restartAll();
    },
  },
  {
    name: "no majority",
    alerts: [
      "etcdInsufficientMembers critical",
      "etcdNoLeader critical",
      "etcdHighNumberOfFailedGRPCRequests warning",
      "etcdHighNumberOfFailedGRPCRequests critical",
      "NoQuorum critical",
      "NoLeader critical",
      "StandbyLagging warning",
    ],
    begin: async ({ cluster }) => {
      await Promise.all([cluster.kill(0), cluster.kill(1)]);
      return () => cluster.restartAll();
    },
  },
  {
    name: "a store that fills",
    alerts: [
      "etcdDatabaseQuotaLowSpace critical",
      "etcdExcessiveDatabaseGrowth warning",
      "StoreAlmostFull warning",
      "AlarmRaised critical",
    ],
    begin: async ({ cluster }) => {
      await using client = cluster.connect();
      const value = Buffer.alloc(1024 * 1024, 1);
      for (let at = 0; at * value.length < 2 * quotaBytes; at++)
        await client.kv.put(`full/${at}`, value).catch(() => {}); // The store is full.
      return async () => {
        await using cleaner = cluster.connect();
        const { header } = await cleaner.kv.delete("full/", { prefix: true });
        await cleaner.kv.compact(header!.revision, { physical: true });
      };
    },
  },
  {
    name: "a lost standby",
    alerts: ["FailoverAtRisk warning"],
    begin: async ({ standby }) => {
      await standby.kill(0);
      return () => standby.restartAll();
    },
  },
  {
    // The primary is demoted at once, so no split brain lasts, and the promoted site has no standby.
    name: "a promotion beside a running primary",
    alerts: ["FailoverAtRisk warning"],
    begin: async ({ cluster, standby }) => {
      await using client = standby.connect();
      await client.standby.promote();
      return async () => {
        await using loser = standby.connect();
        await loser.standby.begin(cluster.urls);
      };
    },
  },
];
