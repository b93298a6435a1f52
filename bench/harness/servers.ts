/** The servers under test. Both kinds are started with the same options. */
import { existsSync, readFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { connect } from "../../src/client/index.js";
import { deferred, handTo } from "../../test/support/cleanup.js";
import { freePorts } from "../../test/support/network/ports.js";
import { advertisedPeerUrl, clientEndpoint } from "../../test/support/processes/cluster.js";
import { residentBytes, threadsCpuSeconds } from "../../test/support/processes/proc.js";
import { ProcessCluster } from "../../test/support/processes/process-cluster.js";
import type { ServerBinary } from "../../test/support/processes/server-binary.js";
import { makeTempDir } from "../../test/support/temp-dir.js";
import { goTool } from "../../test/support/tools/go-tools.js";
import type { Side } from "../report/results.js";
import { startProbe } from "./generator.js";
import type { SlowDisk } from "./slow-disk.js";
import type { Contender } from "./turns.js";

const leaderTimeoutMs = 20_000;
const leaderPollMs = 50;
const restartTimeoutMs = 120_000;

/** Nothing is compacted, and each run adds to the history. This is the most that etcd recommends: 50 runs of the row that writes most. */
export const roomyQuota = ["--quota-backend-bytes", String(8 * 2 ** 30)] as const;

/** How a server is started. For a profile, `firstArgs` has flags of Node.js. */
export interface Launch {
  readonly binary: ServerBinary;
  readonly command: string;
  readonly firstArgs: readonly string[];
}

export type Launches = Partial<Record<Side, Launch>>;

export function plainLaunch(binary: ServerBinary): Launch {
  return { binary, command: binary.path, firstArgs: [] };
}

/**
 * Runs the script bin/etcd, with all its settings, but with more flags of Node.js and another program.
 * `program` is a path under dist/.
 */
export function interpreterLaunch(binary: ServerBinary, program: string, flags: readonly string[]): Launch {
  const main = join(dirname(dirname(binary.path)), "dist", program);
  const script = readFileSync(binary.path, "utf8").replace(/"\$here[^"]*" (?="\$@")/, "");
  return { binary, command: "sh", firstArgs: ["-c", script, binary.path, ...flags, main] };
}

/** How members are connected with their clients and with each other. */
export interface Network {
  /** Absent: plain TCP. With "mutual-tls" clients need a certificate. */
  readonly security?: "tls" | "mutual-tls";
  /** Delay of all data between members. Absent: no added delay. */
  readonly linkDelayMs?: number;
}

export interface ClusterSettings extends Network {
  readonly extraArgs?: readonly string[];
  /** Holds the data directories. Absent: they are on the disk of `--dir`. */
  readonly disk?: SlowDisk | undefined;
}

/** The cluster of one side of a comparison. */
export interface BenchCluster extends AsyncDisposable {
  readonly side: Side;
  readonly binary: ServerBinary;
  readonly processes: ProcessCluster;
  /** "host:port" of all members, the leader first, so that a single client always uses the leader. */
  endpoints: readonly string[];
}

const tlsKinds = { tls: "server", "mutual-tls": "mutual" } as const;

/** Starts a cluster with its data in a new directory below `under`. */
export async function startBenchCluster(
  side: Side,
  { binary, command, firstArgs }: Launch,
  options: ClusterSettings & { readonly members: number; readonly under: string },
): Promise<BenchCluster> {
  const { security, linkDelayMs, extraArgs = [], disk } = options;
  const directory = await makeTempDir(`bench-${side}`, options.under);
  await using cleanup = new AsyncDisposableStack();
  const processes = await ProcessCluster.launch(binary, {
    count: options.members,
    extraArgs,
    tls: security && tlsKinds[security],
    linkDelayMs,
    directory,
    environment: () => ({
      cwd: directory.path,
      command: ({ dataDir }, _path, args) => {
        const line = [command, ...firstArgs, ...args];
        return disk?.commandOn(dataDir, line) ?? line;
      },
    }),
  });
  cleanup.use(processes);
  const endpoints = await (side === "floor" ? floorEndpoints : healthyEndpoints)(processes);
  return handTo(cleanup, { side, binary, processes, endpoints });
}

async function healthyEndpoints(processes: ProcessCluster): Promise<readonly string[]> {
  await processes.allHealthy();
  return leaderFirst(processes);
}

/** The floor answers only puts, and its first member leads. */
async function floorEndpoints({ members, endpoints }: ProcessCluster): Promise<readonly string[]> {
  for (const { process } of members)
    await process.stdout
      .waitFor("a start", (line) => line === "ready")
      .catch(() => {
        throw new Error(`the floor did not start:\n${process.stderr.tail(20)}`);
      });
  return endpoints;
}

/** The tool that lies beside the cluster's server. For an etcd without one, that of the pinned release. */
export async function toolOf({ binary }: BenchCluster, tool: "etcdctl" | "etcdutl"): Promise<string> {
  const beside = join(dirname(binary.path), tool);
  return existsSync(beside) ? beside : goTool(tool);
}

/** The sum over all members of a figure of test/support/processes/proc.ts. */
export function sumOf({ processes }: BenchCluster, figure: (pid: number) => number): number {
  return processes.members.reduce((sum, { process }) => sum + figure(process.pid), 0);
}

export function residentMb(cluster: BenchCluster): number {
  return sumOf(cluster, residentBytes) / 1e6;
}

/** The loads end with the block that has it. */
export function contenderOf(
  cluster: BenchCluster,
  turn: Contender["turn"],
  loads: readonly AsyncDisposable[],
): Contender & AsyncDisposable {
  return {
    turn,
    cpuSeconds: () => sumOf(cluster, threadsCpuSeconds),
    ...deferred(() => Promise.all(loads.map((load) => load[Symbol.asyncDispose]()))),
  };
}

/** Stops the only member and starts it again. Returns the milliseconds from the start to its first linearizable answer. */
export async function measureRestart(
  { processes }: BenchCluster,
  generator: string,
  moreArgs: readonly string[] = [],
): Promise<number> {
  await processes.stop(0);
  const probe = await startProbe(generator, processes.endpoint(0), restartTimeoutMs);
  const startedAt = performance.timeOrigin + performance.now();
  processes.restart(0, {}, moreArgs);
  return (await probe.answeredAt) - startedAt;
}

/** Adds a learner, and removes it when it has all keys. Returns the milliseconds between. */
export async function measureJoin({ processes, endpoints }: BenchCluster): Promise<number> {
  const [clientPort, peerPort] = (await freePorts(2)) as [number, number];
  const dataDir = join(dirname(processes.plan(0).dataDir), "learner");
  const plan = { name: "learner", dataDir, clientPort, peerPort, advertisedPeerPort: peerPort };
  const endpoint = clientEndpoint(plan);
  await using client = connect({ endpoints, timeouts: { callMs: restartTimeoutMs } });
  const startedMs = performance.now();
  const { member } = await client.cluster.memberAdd([advertisedPeerUrl(plan)], { learner: true });
  const { header } = await client.maintenance.status({ endpoint: endpoints[0]! });
  const learner = processes.startGuest(plan, [...processes.plans, plan].map(advertisedPeerUrl));
  try {
    await using own = connect({ endpoints: [endpoint], learnEndpoints: false });
    const revisionOf = async (): Promise<bigint> => {
      const status = await own.maintenance.status({ endpoint }).catch(() => undefined);
      return status?.header?.revision ?? 0n;
    };
    while ((await revisionOf()) < header!.revision) {
      if (!learner.running) throw new Error(`the learner ended: ${learner.stderr.tail(5)}`);
      await delay(leaderPollMs);
    }
    return performance.now() - startedMs;
  } finally {
    await client.cluster.memberRemove(member!.ID);
    await learner.kill();
    await rm(dataDir, { recursive: true, force: true, maxRetries: 3 });
  }
}

/** Ends the leader by a signal, and starts its process again when `during` has returned. */
export async function withoutLeader<Result>(
  cluster: BenchCluster,
  signal: NodeJS.Signals,
  during: () => Promise<Result>,
): Promise<Result> {
  const { processes } = cluster;
  const at = processes.endpoints.indexOf(cluster.endpoints[0]!);
  processes.signal(at, signal);
  const result = await during();
  await processes.kill(at);
  processes.restart(at);
  await processes.healthy(at);
  cluster.endpoints = await leaderFirst(processes);
  return result;
}

/** Asks for the status. `ProcessCluster.leader` reads the metrics, which would add to the memory that is measured. */
async function leaderFirst(processes: ProcessCluster): Promise<readonly string[]> {
  const { endpoints } = processes;
  await using client = processes.connect();
  for (const deadline = Date.now() + leaderTimeoutMs; Date.now() < deadline; await delay(leaderPollMs)) {
    for (const endpoint of endpoints) {
      const status = await client.maintenance.status({ endpoint });
      if (status.leader !== 0n && status.leader === status.header?.memberId)
        return [endpoint, ...endpoints.filter((other) => other !== endpoint)];
    }
  }
  throw new Error("no member reports that it leads");
}
