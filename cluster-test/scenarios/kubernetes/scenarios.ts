/** The scenarios with programs of Kubernetes. */
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { lastRelease } from "../../../test/support/releases.js";
import { etcdOf } from "../../../test/support/tools/go-tools.js";
import { kubernetesPrograms } from "../../../test/support/tools/kubernetes.js";
import { required, requirePrograms } from "../../cluster/prerequisites.js";
import { releaseOf } from "../../cluster/programs.js";
import type { Scenario } from "../scenario.js";
import { controllerNames } from "./controllers.js";
import { type DayReport, runDay } from "./day.js";
import type { FleetSize } from "./fleet.js";
import { kwokProgram } from "./kwok.js";
import { checkLead } from "./leads.js";
import { runKubernetes } from "./run.js";
import { runTwoSites } from "./two-sites.js";

export const kubernetes: Scenario = {
  name: "kubernetes",
  about:
    "members are killed under an API server of Kubernetes: no acknowledged change and no event of a watch is lost",
  run: async ({ binary, rounds, log }) => {
    const programs = required(await kubernetesPrograms());
    log(`Kubernetes ${programs.version}`);
    const program = programs.paths["kube-apiserver"];
    return runKubernetes(binary, { program, clients: 6, rounds: rounds ?? 6, changesBetween: 50, log });
  },
};

export const kubeFailover: Scenario = {
  name: "kube-failover",
  about:
    "an API server of Kubernetes and npm's etcd3 list a primary and its standby: neither notices a switchover, both continue after a failover, and the compactor too",
  run: async ({ binary, members = 3, log }) => {
    const programs = required(await kubernetesPrograms());
    log(`Kubernetes ${programs.version}`);
    return runTwoSites(binary, { program: programs.paths["kube-apiserver"], members, log });
  },
};

export const kubeDay: Scenario = {
  name: "kube-day",
  about:
    "deployments roll on so many nodes as rounds (default: 200) while members are restarted, killed and upgraded: nothing is lost, controllers keep their lead as with etcd, and also while the leader's disk stalls",
  run: async ({ binary, rounds = 200, from = lastRelease.commit, log }) => {
    requirePrograms("go");
    const programs = required(await kubernetesPrograms());
    log(`building ${from}, and etcd and kwok, which take minutes the first time`);
    const old = await releaseOf(from);
    const etcd = required(await etcdOf("3.7"));
    const size = fleetOf(rounds);
    const common = { kubernetes: programs, kwok: await kwokProgram(), size };
    const day = (name: string, first: ServerBinary, upgraded: ServerBinary): Promise<DayReport> =>
      runDay({ ...common, first, upgraded, log: (line) => log(`${name}, ${line}`) });
    log(`Kubernetes ${programs.version}, ${size.nodes} nodes, ${size.deployments * size.replicas} pods`);
    const ours = await day("quorate", old, binary);
    const theirs = await day("etcd", etcd, etcd);
    log(
      `CPU time for a request: ${ours.cpuMsPerRequest} ms, etcd ${etcd.version} ${theirs.cpuMsPerRequest} ms`,
    );
    for (const name of controllerNames) {
      const [here, there] = [ours.leads[name], theirs.leads[name]];
      log(`${name} lost its lead ${here.losses} times, with etcd ${there.losses} times`);
      log(
        `${name} renewed it after ${here.longestGapMs} ms at most, with etcd after ${there.longestGapMs} ms`,
      );
    }
    for (const name of controllerNames) checkLead(name, ours.leads[name], theirs.leads[name]);
    if (ours.lossesInStall)
      throw new Error(
        `a stalled disk at the leader cost the controllers their lead ${ours.lossesInStall} times`,
      );
    return { quorate: ours, etcd: theirs };
  },
};

/** 200 nodes have 20 deployments of 75 pods. */
function fleetOf(nodes: number): FleetSize {
  const deployments = Math.min(20, Math.ceil(nodes / 2));
  return { nodes, deployments, replicas: Math.ceil((7.5 * nodes) / deployments) };
}
