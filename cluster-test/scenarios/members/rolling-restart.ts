/**
 * Stops every member with SIGTERM and starts it again, one after the other and the leader first. No client may notice:
 * no call fails, no put is applied twice, no watch loses an event and no lease ends.
 */
import type { QuorateClient } from "../../../src/client/index.js";
import { ProcessCluster } from "../../../test/support/processes/process-cluster.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { verifyAgreement, verifyNoErrors } from "../../checkers/verify.js";
import { type CleanRestartOptions, restartCleanly } from "../../cluster/clean-restart.js";
import { type LoadReport, loadKey, type SteadyLoad } from "../../workloads/steady-load.js";

export interface RollingRestartOptions extends CleanRestartOptions {
  readonly rounds: number;
  /** Starts the clients. */
  readonly loads: (endpoints: readonly string[]) => Promise<readonly SteadyLoad[]>;
  /** Limit in ms for the longest put. */
  readonly putMsMax: number;
}

export interface RollingRestartReport {
  readonly exitMs: readonly number[];
  /** By the prefix of their keys. */
  readonly clients: Readonly<Record<string, LoadReport>>;
}

export async function runRollingRestart(
  binary: ServerBinary,
  options: RollingRestartOptions,
): Promise<RollingRestartReport> {
  await using cluster = await ProcessCluster.start(binary, { count: 3 });
  const exitMs: number[] = [];
  const clients: Record<string, LoadReport> = {};
  const loads = await options.loads(cluster.endpoints);
  // All of them end, also after a failure: a client in a process of its own would go on for ever.
  const endLoads = () => Promise.all(loads.map((load) => load.end()));
  try {
    for (let round = 0; round < options.rounds; round++) {
      const leader = await cluster.leader();
      for (const at of [leader, ...cluster.others(leader)])
        exitMs.push(await restartCleanly(cluster, at, options));
    }
  } catch (error) {
    await endLoads().catch(() => {});
    throw error;
  }
  const reports = await endLoads();
  await using client = cluster.connect();
  for (const [at, load] of loads.entries()) {
    const report = reports[at]!;
    checkReport(load, report, options);
    await checkKeys(client, load, report);
    clients[load.prefix] = report;
  }
  await verifyAgreement(cluster);
  verifyNoErrors(cluster);
  return { exitMs, clients };
}

function checkReport({ prefix }: SteadyLoad, report: LoadReport, { putMsMax }: RollingRestartOptions): void {
  const { errors, longestMs } = report;
  if (errors.length > 0)
    throw new Error(`${errors.length} errors of ${prefix} ${errors.slice(0, 5).join("; ")}`);
  if (longestMs > putMsMax) throw new Error(`a put of ${prefix} took ${longestMs} ms`);
}

/** Each key must be there with its value, and must have been written once. */
async function checkKeys(client: QuorateClient, { prefix }: SteadyLoad, { puts }: LoadReport): Promise<void> {
  let number = 0;
  for await (const { kvs } of client.kv.rangeStream(loadKey(prefix, 0), { rangeEnd: `${prefix}:` })) {
    for (const { key, value, version } of kvs) {
      const expected = loadKey(prefix, number++);
      const found = [key, value].map((bytes) => Buffer.from(bytes).toString());
      if (found[0] !== expected) throw new Error(`${expected} is lost`);
      if (found[1] !== expected) throw new Error(`${expected} has the value ${found[1]}`);
      if (version !== 1n) throw new Error(`${expected} was written ${version} times`);
    }
  }
  if (number !== puts) throw new Error(`${number} keys of ${puts} puts under ${prefix}`);
}
