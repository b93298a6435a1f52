/** Three members with TLS and a CPU limit, and the bystanders that depend on them. */
import { appendFile, mkdir } from "node:fs/promises";
import { join } from "node:path";
import type { QuorateClient } from "../../../src/client/index.js";
import { handTo } from "../../../test/support/cleanup.js";
import type { ClusterOptions, ProcessCluster } from "../../../test/support/processes/process-cluster.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import type { Target } from "../../clients/plain-connection.js";
import { Testbed } from "../../cluster/testbed.js";
import { BystanderProcess } from "./bystander-process.js";

export interface Setup {
  readonly binary: ServerBinary;
  /** Runs on one follower instead. */
  readonly beside: ServerBinary | undefined;
  /** For the members that run `binary`. */
  readonly flags: readonly string[];
  /** Of one core, for each member. Undefined: no limit. */
  readonly cpuPercent: number | undefined;
  /** In each direction. */
  readonly linkDelayMs: number | undefined;
  readonly hosts: number;
  readonly ttlSeconds: number;
  /** The directory that gets the last lines of each member's log. */
  readonly logs: string | undefined;
}

export interface FloodTestbed extends AsyncDisposable {
  readonly setup: Setup;
  readonly testbed: Testbed;
  readonly targets: readonly Target[];
  readonly operator: QuorateClient;
  readonly bystanders: BystanderProcess;
  /** Counts of lines in the members' logs. */
  readonly logged: { lines: number; degraded: number };
  isWarm: boolean;
}

export async function startFloodTestbed(setup: Setup): Promise<FloodTestbed> {
  const { binary, beside, cpuPercent, hosts, ttlSeconds, logs } = setup;
  await using cleanup = new AsyncDisposableStack();
  const testbed = cleanup.use(await Testbed.start(binary, clusterOptions(setup)));
  const { cluster } = testbed;
  if (logs !== undefined) cleanup.defer(() => saveLogs(cluster, logs));
  const operator = cleanup.use(testbed.connectAsRoot());
  const bystanders = cleanup.use(new BystanderProcess());
  const logged = { lines: 0, degraded: 0 };
  for (const { process } of cluster.members)
    process.stderr.onLine((line) => {
      logged.lines++;
      if (line.includes('"this member is degraded"')) logged.degraded++;
    });
  if (cpuPercent !== undefined) await testbed.addCpuLimits();
  if (beside !== undefined) await cluster.makeLeader(0);
  const targets = testbed.targets();
  const ports = targets.map(({ port }) => port);
  await bystanders.call("start", { ports, tls: testbed.rootTls, hosts, ttlSeconds });
  return handTo(cleanup, { setup, testbed, targets, operator, bystanders, logged, isWarm: false });
}

async function saveLogs(cluster: ProcessCluster, directory: string): Promise<void> {
  await cluster.killAll();
  await mkdir(directory, { recursive: true });
  for (const { plan, process } of cluster.members)
    await appendFile(join(directory, `${plan.name}.log`), `${process.stderr.text}\n`);
}

function clusterOptions({ binary, beside, flags, linkDelayMs }: Setup): ClusterOptions {
  return {
    count: 3,
    tls: "renewable",
    // At bcrypt's default cost, a quarter of a core checks too few passwords for a rate to be measured.
    extraArgs: [`--quota-backend-bytes=${2 ** 33}`, "--bcrypt-cost=6"],
    other: beside && { binary: beside, count: 1 },
    linkDelayMs,
    environment: () => ({
      command: (_, path, args) => [path, ...args, ...(path === binary.path ? flags : [])],
    }),
  };
}
