/**
 * Prometheus watches a cluster and its standby with the alerts of etcd's operators. None fires while the cluster does well. Each fires when its cause
 * is there, and ends with it.
 */
import { availableParallelism, loadavg } from "node:os";
import { setTimeout as delay } from "node:timers/promises";
import { deferred } from "../../../test/support/cleanup.js";
import { ProcessCluster } from "../../../test/support/processes/process-cluster.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { FaultEnvironment } from "../../cluster/fault-environment.js";
import { type Cause, causes, quotaBytes, slowRequests } from "./causes.js";
import { startLoad } from "./load.js";
import { Prometheus } from "./prometheus.js";
import { etcdAlerts, ownAlerts } from "./rules.js";

export interface AlertsReport {
  /** Seconds from the beginning of a cause until all of its alerts fired. */
  readonly seconds: Readonly<Record<string, number>>;
  /** Alerts without a cause here. */
  readonly unseen: readonly string[];
}

const job = "etcd";
const pollMs = 500;
/** The longest rules look at 15 minutes, or wait for 20. In this time there are 40 (rules.ts). */
const healthyMs = 60_000;
const causeMsMax = 100_000;

/** Throws at the end if an alert was wrong, so that one run shows all that are. */
export async function runAlerts(
  binary: ServerBinary,
  { log }: { readonly log: (line: string) => void },
): Promise<AlertsReport> {
  const alerts = [...(await etcdAlerts()), ...(await ownAlerts(job))];
  let environment: FaultEnvironment | undefined;
  await using cluster = await ProcessCluster.start(binary, {
    count: 3,
    extraArgs: ["--initial-cluster-state=auto", "--metrics=extensive", `--quota-backend-bytes=${quotaBytes}`],
    environment: async (plan) => {
      environment = await FaultEnvironment.build(plan, { clockRates: [1, 1, 1], pidOf: undefined });
      return environment;
    },
    behindRelays: true,
  });
  const faults: string[] = [];
  const note = (fault: string): void => {
    log(fault);
    faults.push(fault);
  };
  await using _load = deferred(await startLoad(cluster.connect(), { storeBytes: quotaBytes / 3 }));
  const extraArgs = [`--standby-of=${cluster.urls.join()}`, `--quota-backend-bytes=${quotaBytes}`];
  await using standby = await ProcessCluster.start(binary, { count: 1, extraArgs, isStandby: true });
  await using prometheus = await Prometheus.start(job, {
    sites: [cluster.endpoints, standby.endpoints],
    alerts,
  });
  const wrong = await firedWithin(prometheus, healthyMs, () => false);
  // On a machine with much other work, requests are slow indeed.
  if (loadavg()[0]! > availableParallelism() && wrong.delete(slowRequests))
    log(`the machine is busy, so ${slowRequests} may fire`);
  if (wrong.size > 0) note(`in a healthy cluster: ${[...wrong].join()}`);
  const seconds: Record<string, number> = {};
  for (const cause of causes) {
    const startedMs = performance.now();
    const end = await cause.begin({ cluster, environment: environment!, standby });
    const fired = await firedWithin(prometheus, causeMsMax, (seen) =>
      cause.alerts.every((name) => seen.has(name)),
    );
    const missing = cause.alerts.filter((name) => !fired.has(name));
    if (missing.length > 0) note(`${cause.name} did not lead to ${missing.join()}`);
    seconds[cause.name] = Math.round((performance.now() - startedMs) / 1_000);
    log(`${cause.name}: ${[...fired].join()}`);
    await end();
    const lasting = await lastingAfter(prometheus, cause);
    if (lasting.length > 0) note(`${cause.name} is over, but not ${lasting.join()}`);
  }
  if (faults.length > 0) throw new Error(faults.join("\n"));
  const seen = new Set(causes.flatMap((cause) => cause.alerts));
  const names = alerts.map(({ alert, labels }) => `${alert} ${labels.severity}`);
  return { seconds, unseen: names.filter((name) => !seen.has(name)) };
}

/** The alerts that fire until `isEnough`, or for so long. */
async function firedWithin(
  prometheus: Prometheus,
  msMax: number,
  isEnough: (seen: ReadonlySet<string>) => boolean,
): Promise<Set<string>> {
  const seen = new Set<string>();
  const untilMs = performance.now() + msMax;
  while (performance.now() < untilMs && !isEnough(seen)) {
    for (const alert of await prometheus.firing()) seen.add(alert);
    await delay(pollMs);
  }
  return seen;
}

/** The alerts of a cause that still fire when there was time enough for them to end. */
async function lastingAfter(prometheus: Prometheus, { alerts }: Cause): Promise<readonly string[]> {
  const untilMs = performance.now() + causeMsMax;
  while (true) {
    const firing = await prometheus.firing();
    const lasting = alerts.filter((name) => firing.has(name));
    if (lasting.length === 0 || performance.now() > untilMs) return lasting;
    await delay(pollMs);
  }
}
