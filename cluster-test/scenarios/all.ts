/** All scenarios in their long form. Short forms of most run in `npm run test:all` (test/cluster-test). */

import { failpointNames } from "../../src/base/etcd/failpoint.js";
import { pauseMsMax } from "../../test/support/pauses.js";
import { mountRefusal } from "../../test/support/processes/small-disks.js";
import { lastRelease } from "../../test/support/releases.js";
import { type EtcdRelease, etcdOf, etcdReleases, goTool } from "../../test/support/tools/go-tools.js";
import { required, requirePrograms, skipIf } from "../cluster/prerequisites.js";
import { releaseOf } from "../cluster/programs.js";
import { EtcdctlLoad, GoClientLoad, OwnClientLoad } from "../workloads/steady-load.js";
import { admission } from "./admission/scenario.js";
import { runAlerts } from "./alerts/run.js";
import { runBackups } from "./backups/backup.js";
import { backupTimes } from "./backups/backup-times.js";
import { container } from "./container/scenario.js";
import { clientCrowd } from "./crowds/client-crowd.js";
import { runCrowdedStream } from "./crowds/crowded-stream.js";
import { runLeaseMass } from "./crowds/lease-mass.js";
import { runWatchCrowd } from "./crowds/watch-crowd.js";
import { degraded } from "./degraded/scenario.js";
import { effects } from "./effects/scenario.js";
import { fleetScenario } from "./fleet/scenario.js";
import { greedy } from "./greedy/scenario.js";
import { type JudgedReport, judgedByAll } from "./judged.js";
import { kubeDay, kubeFailover, kubernetes } from "./kubernetes/scenarios.js";
import { type MixedReport, runMixed } from "./live-migration/mixed-cluster.js";
import { runStayingTakeover, runTakeover, type TakeoverReport } from "./live-migration/takeover.js";
import { runDeadFollower } from "./members/dead-follower.js";
import { runRenewal } from "./members/renewal.js";
import { ailments, runRepairs } from "./members/repair.js";
import { runReplaceMany } from "./members/replace-many.js";
import { runRollingRestart } from "./members/rolling-restart.js";
import { runUpgrade, type UpgradeReport } from "./members/upgrade.js";
import { mix } from "./mix/scenario.js";
import { neverWorse } from "./never-worse/scenario.js";
import { overload } from "./overload/scenario.js";
import { plantedBugs } from "./planted/hunt.js";
import type { Scenario } from "./scenario.js";
import { runStandby } from "./standby/standby.js";
import { runStandbyCrashes } from "./standby/standby-crashes.js";
import { runStandbyFar } from "./standby/standby-far.js";
import { runStandbyLine } from "./standby/standby-link.js";
import { runDamages } from "./storage/damage.js";
import { runFailpointLoop } from "./storage/failpoint-loop.js";
import { runFullDisk } from "./storage/full-disk.js";
import { workQueue } from "./work-queue/scenario.js";

const mebibyte = 1024 * 1024;

const failpoints: Scenario = {
  name: "failpoints",
  about: "a member crashes at each failpoint under load: no acknowledged write is lost, all members agree",
  run: ({ binary, log }) => runFailpointLoop(binary, { names: failpointNames, log }),
};

const rollingRestart: Scenario = {
  name: "rolling-restart",
  about:
    "all members are restarted one by one under 400 puts a second: no client gets an error, each stop takes 1.5 s at most",
  run: async ({ binary, rounds, log }) => {
    requirePrograms("go");
    const etcdctl = await goTool("etcdctl");
    return runRollingRestart(binary, {
      rounds: rounds ?? 3,
      loads: async (endpoints) => [
        await GoClientLoad.start(endpoints, { putsPerSecond: 200 }),
        new OwnClientLoad({ endpoints }, { putsPerSecond: 200 }),
        new EtcdctlLoad(etcdctl, endpoints),
      ],
      exitMsMax: 1_500,
      putMsMax: 1_500,
      log,
    });
  },
};

const renewal: Scenario = {
  name: "renewal",
  about:
    "certificates, their authority and the key of the tokens are replaced under 100 puts a second: no client gets an error",
  run: ({ binary, rounds, log }) =>
    runRenewal(binary, { rounds: rounds ?? 5, putsPerSecond: 100, exitMsMax: 1_500, putMsMax: 1_500, log }),
};

const damages: Scenario = {
  name: "damage",
  about:
    "files are damaged, truncated or deleted: the member refuses to start and names a remedy, or has lost nothing",
  run: ({ binary, rounds, log }) => runDamages(binary, { rounds: rounds ?? 40, log }),
};

const deadFollower: Scenario = {
  name: "dead-follower",
  about:
    "one member is down for long: the others keep their throughput and memory, and writes are back 3 s after the leader has died",
  run: ({ binary, rounds, log }) =>
    runDeadFollower(binary, {
      rounds: rounds ?? 4,
      measureMs: 5_000,
      throughputRatioMin: 0.8,
      growthMibMax: 200,
      writesBackMsMax: 3_000,
      log,
    }),
};

const fullDisk: Scenario = {
  name: "full-disk",
  about:
    "a disk of 64 MB is filled, checked and emptied 20 times, with kills: nothing is lost, and all space comes back",
  run: async ({ binary, rounds, log }) => {
    skipIf(await mountRefusal());
    return runFullDisk(binary, {
      cycles: rounds ?? 20,
      diskMib: 64,
      valueBytes: 256 * 1024,
      killEvery: 3,
      log,
    });
  },
};

const replaceMany: Scenario = {
  name: "replace-many",
  about:
    "100 members are replaced one after the other in a cluster of five under load: nothing is lost, and no removed member comes back",
  run: ({ binary, rounds, log }) =>
    runReplaceMany(binary, { members: 5, replacements: rounds ?? 100, writers: 4, killEvery: 4, log }),
};

const repair: Scenario = {
  name: "repair",
  about:
    "members with wrong data, damaged files or an empty disk are found, and rebuilt by one command under load",
  run: ({ binary, rounds, log }) =>
    runRepairs(binary, {
      members: 3,
      ailments: Array.from({ length: rounds ?? 12 }, (_, round) => ailments[round % ailments.length]!),
      putsBetween: 1_000,
      valueBytes: 2_000,
      log,
    }),
};

const backup: Scenario = {
  name: "backup",
  about:
    "members are killed under load: snapshots, and the backup directory by revision and time, restore equal contents",
  run: ({ binary, rounds, log }) =>
    runBackups(binary, { rounds: rounds ?? 6, writers: 8, putsBetween: 2_000, interval: "20s", log }),
};

const standby: Scenario = {
  name: "standby",
  about:
    "a whole place is lost at 1,000 puts a second: the standby takes over within 3 s, and the old place comes back without a loss",
  run: async ({ binary, log }) => {
    const report = await runStandby(binary, { writers: 20, restMs: 18, putsBetween: 10_000, log });
    if (report.ageP99Ms > 1_000) throw new Error(`the standby was ${report.ageP99Ms} ms behind`);
    if (report.promotionMs > 3_000) throw new Error(`the promotion took ${report.promotionMs} ms`);
    return report;
  },
};

const standbyCrashes: Scenario = {
  name: "standby-crashes",
  about:
    "a standby is killed at each step, from its first snapshot to the failback: it always ends with the same store",
  run: ({ binary, rounds, log }) =>
    runStandbyCrashes(binary, { saves: Array.from({ length: rounds ?? 30 }, (_, at) => at + 1), log }),
};

const standbyLine: Scenario = {
  name: "standby-line",
  about:
    "the line to a standby breaks, for a moment and until the log is gone: it says so, and goes on by itself",
  run: ({ binary, log }) => runStandbyLine(binary, { puts: 20_000, log }),
};

const leaseMass: Scenario = {
  name: "lease-mass",
  about: "100,000 leases expire within one second: all are revoked within seconds, and puts continue",
  run: async ({ binary, log }) => {
    const common = { leases: 100_000, lifeSeconds: 150, goneMsMax: 60_000, putters: 16, log };
    const one = await runLeaseMass(binary, { ...common, members: 1 });
    const three = await runLeaseMass(binary, { ...common, members: 3 });
    return { one, three };
  },
};

const watchCrowd: Scenario = {
  name: "watch-crowd",
  about:
    "10,000 watches on one stream or one key, 1,000 streams, clients that do not read: memory stays bounded",
  run: ({ binary, log }) =>
    runWatchCrowd(binary, {
      watches: 10_000,
      streams: 1_000,
      puts: 4_000,
      sleepers: 20,
      sleptBytes: 100 * mebibyte,
      growthMibMax: 160,
      log,
    }),
};

const upgrade: Scenario<JudgedReport> = {
  name: "upgrade",
  about:
    "a cluster of an older commit (--from) is upgraded and rolled back member by member under load: no data lost, no outage",
  run: async ({ binary, rounds, from = lastRelease.commit, log }) => {
    log(`building ${from}`);
    const old = await releaseOf(from);
    const reports: UpgradeReport[] = [];
    for (let round = 0; round < (rounds ?? 2); round++) {
      const report = await runUpgrade(binary, {
        old,
        leader: round % 2 === 0 ? "last" : "first",
        rollsBack: true,
        writesBetween: 150,
        cutLogs: true,
        // An election takes up to two election timeouts of 1 s, and callers give an attempt up after 1 s.
        callMsMax: pauseMsMax(3_000),
        log,
      });
      log(JSON.stringify(report));
      reports.push(report);
    }
    return { judged: judgedByAll(reports.map(({ judged, images }) => ({ ...judged, snapshots: images }))) };
  },
};

const mixed: Scenario = {
  name: "mixed",
  about:
    "members of etcd 3.5, 3.6 and 3.7 are replaced by ours one by one under load, with kills, pauses and cuts: nothing is lost",
  run: async ({ binary, rounds, log }) => {
    const reports: Record<string, MixedReport> = {};
    for (const release of Object.keys(etcdReleases) as EtcdRelease[]) {
      const etcd = required(await etcdOf(release));
      for (let round = 0; round < (rounds ?? 1); round++) {
        log(`etcd ${release}`);
        reports[`${release} ${round}`] = await runMixed(binary, {
          release,
          etcd,
          writesBetween: 150,
          faults: ["kill", "pause", "cut"],
          faultsAfter: undefined,
          // Once the last member of an earlier release has left, the cluster version rises.
          andBack: release === "3.7",
          log,
        });
      }
    }
    return reports;
  },
};

const takeover: Scenario = {
  name: "takeover",
  about:
    "one command moves an etcd with 100,000 keys, or 500 MB, to quorate and back under load: no event is lost, no lease ends",
  run: async ({ binary, log }) => {
    const etcd = required(await etcdOf("3.7"));
    const reports: Record<string, readonly TakeoverReport[]> = {};
    for (const guards of ["simple", "jwt"] as const) {
      log(`with certificates, users and ${guards} tokens`);
      const load = { keys: 1_000, leases: 10, putsPerSecond: 50 };
      reports[guards] = await runTakeover(binary, { etcd, guards, isInterrupted: true, ...load, log });
    }
    log("on the same machines, while nobody writes");
    await runStayingTakeover(binary, { etcd, log });
    log("200 leases on one stream");
    const crowd = await runCrowdedStream(binary, { etcd, leases: 200, ttlSeconds: 12, seconds: 60, log });
    const load = { keys: 100_000, leases: 1_000, putsPerSecond: 500 };
    reports.many = await runTakeover(binary, { etcd, ...load, log });
    log("500 MB");
    const large = { keys: 3_400, valueBytes: 150_000, leases: 10, putsPerSecond: 50 };
    reports.large = await runTakeover(binary, { etcd, ...large, log });
    return { ...reports, crowd };
  },
};

const takeoverLarge: Scenario = {
  name: "takeover-large",
  about:
    "as takeover, with so many GB as rounds (default: 2), and the command is interrupted; before that, etcd replaces etcd, for comparison",
  run: async ({ binary, rounds = 2, log }) => {
    const etcd = required(await etcdOf("3.7"));
    const load = { keys: 6_700 * rounds, valueBytes: 150_000, leases: 10, putsPerSecond: 50 };
    const options = { etcd, isInterrupted: true, ...load, log };
    const [theirs, ours] = await runTakeover(binary, { ...options, route: ["etcd", "quorate"] });
    return { quorate: ours, etcd: theirs };
  },
};

const standbyFar: Scenario = {
  name: "standby-far",
  about: "a standby at the end of a link of 80 ms: what it costs the primary, and how fast it takes over",
  run: async ({ binary, log }) => {
    const report = await runStandbyFar(binary, log);
    if (report.promotionMs > 3_000) throw new Error(`the promotion took ${report.promotionMs} ms`);
    return report;
  },
};

const alerts: Scenario = {
  name: "alerts",
  about:
    "Prometheus with etcd's alerts and ours: none in a healthy cluster, and each when its cause is there",
  run: async ({ binary, log }) => {
    requirePrograms("go", "cc");
    log("building Prometheus, which takes minutes the first time");
    return runAlerts(binary, { log });
  },
};

export const scenarios: readonly Scenario[] = [
  failpoints,
  fleetScenario,
  workQueue,
  rollingRestart,
  renewal,
  damages,
  deadFollower,
  degraded,
  neverWorse,
  fullDisk,
  replaceMany,
  repair,
  backup,
  backupTimes,
  standby,
  standbyCrashes,
  standbyLine,
  standbyFar,
  leaseMass,
  watchCrowd,
  clientCrowd,
  overload,
  admission,
  greedy,
  container,
  upgrade,
  mixed,
  takeover,
  takeoverLarge,
  kubernetes,
  kubeFailover,
  kubeDay,
  alerts,
  effects,
  mix,
  plantedBugs,
];
