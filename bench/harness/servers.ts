/** The servers under test. Both kinds are started with the same options. */
import { readFileSync } from "node:fs";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { connect } from "../../src/client/index.js";
import { type MemberTlsFiles, writeTlsFiles } from "../../test/support/certificates/certificates.js";
import type { LateLink } from "../../test/support/network/late-link.js";
import { freePorts } from "../../test/support/network/ports.js";
import { TestProcess } from "../../test/support/processes/child-process.js";
import {
  type MemberPlan,
  memberArgs,
  RunningMember,
  startLinks,
} from "../../test/support/processes/cluster.js";
import {
  cpuSeconds,
  diskBytesMax,
  residentBytes,
  threadsCpuSeconds,
  writtenBytes,
} from "../../test/support/processes/proc.js";
import type { ServerBinary } from "../../test/support/processes/server-binary.js";
import type { Side } from "../report/results.js";
import { startProbe } from "./generator.js";

const leaderTimeoutMs = 20_000;
const leaderPollMs = 50;
const restartTimeoutMs = 120_000;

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
}

/** A running cluster of quorate or etcd, with its data in a temporary directory. */
export class BenchCluster {
  private constructor(
    readonly side: Side,
    private readonly launch: Launch,
    private readonly directory: string,
    private readonly plans: readonly MemberPlan[],
    private members: RunningMember[],
    private orderedEndpoints: readonly string[],
    private readonly links: readonly LateLink[],
    private readonly extraArgs: readonly string[],
  ) {}

  static async start(
    side: Side,
    launch: Launch,
    options: ClusterSettings & { readonly members: number; readonly under: string },
  ): Promise<BenchCluster> {
    const { security, linkDelayMs, extraArgs = [] } = options;
    const directory = await mkdtemp(join(options.under, `quorate-bench-${side}-`));
    const ports = await freePorts(3 * options.members);
    const tls = security === undefined ? {} : { tls: await writeTlsFiles(directory) };
    const plans = Array.from({ length: options.members }, (_, at) => ({
      name: `m${at + 1}`,
      dataDir: join(directory, `m${at + 1}`),
      clientPort: ports[3 * at]!,
      peerPort: ports[3 * at + 1]!,
      advertisedPeerPort: ports[3 * at + (linkDelayMs === undefined ? 1 : 2)]!,
      ...tls,
      ...(security === "tls" ? { anyClient: true as const } : {}),
    }));
    const links = linkDelayMs === undefined ? [] : await startLinks(plans, linkDelayMs);
    const cluster = new BenchCluster(side, launch, directory, plans, [], [], links, extraArgs);
    try {
      cluster.members = plans.map((plan) => cluster.spawn(plan));
      await Promise.all(cluster.members.map((member) => member.healthy()));
      await cluster.findLeader();
      return cluster;
    } catch (error) {
      await cluster.destroy();
      throw error;
    }
  }

  /** "host:port" of all members, the leader first, so that a single client always uses the leader. */
  get endpoints(): readonly string[] {
    return this.orderedEndpoints;
  }

  /** Path of the server. */
  get program(): string {
    return this.launch.binary.path;
  }

  /** Certificates for clients; undefined for plain TCP. */
  get tls(): MemberTlsFiles | undefined {
    return this.plans[0]!.tls;
  }

  get version(): string {
    return this.launch.binary.version;
  }

  get cpuSeconds(): number {
    return this.members.reduce((sum, member) => sum + cpuSeconds(member.process.pid), 0);
  }

  /** More exact than `cpuSeconds`, but without threads that have ended. */
  get threadsCpuSeconds(): number {
    return this.members.reduce((sum, member) => sum + threadsCpuSeconds(member.process.pid), 0);
  }

  get writtenBytes(): number {
    return this.members.reduce((sum, member) => sum + writtenBytes(member.process.pid), 0);
  }

  get diskBytesMax(): number {
    return this.members.reduce((sum, member) => sum + diskBytesMax(member.process.pid), 0);
  }

  get residentBytes(): number {
    return this.members.reduce((sum, member) => sum + residentBytes(member.process.pid), 0);
  }

  /** Stops the only member and starts it again. Returns the milliseconds from the start to its first linearizable answer. */
  async restart(generator: string, moreArgs: readonly string[] = []): Promise<number> {
    await this.members[0]!.stop();
    const probe = await startProbe(generator, this.endpoints[0]!, restartTimeoutMs);
    const startedAt = performance.timeOrigin + performance.now();
    this.members = [this.spawn(this.plans[0]!, this.plans, moreArgs)];
    return (await probe.answeredAt) - startedAt;
  }

  /** Adds a learner, and removes it when it has all keys. Returns the milliseconds between. */
  async join(): Promise<number> {
    const [clientPort, peerPort] = (await freePorts(2)) as [number, number];
    const dataDir = join(this.directory, "learner");
    const plan = { name: "learner", dataDir, clientPort, peerPort, advertisedPeerPort: peerPort };
    await using client = connect({ endpoints: this.endpoints, timeouts: { callMs: restartTimeoutMs } });
    const startedMs = performance.now();
    const { member } = await client.cluster.memberAdd([`http://127.0.0.1:${peerPort}`], { learner: true });
    const { header } = await client.maintenance.status({ endpoint: this.endpoints[0]! });
    const learner = this.spawn(plan, [...this.plans, plan], ["--initial-cluster-state", "existing"]);
    try {
      await using own = connect({ endpoints: [learner.endpoint] });
      const revisionOf = async (): Promise<bigint> => {
        const status = await own.maintenance.status({ endpoint: learner.endpoint }).catch(() => undefined);
        return status?.header?.revision ?? 0n;
      };
      while ((await revisionOf()) < header!.revision) {
        if (!learner.process.running) throw new Error(`the learner ended: ${learner.process.stderr.tail(5)}`);
        await delay(leaderPollMs);
      }
      return performance.now() - startedMs;
    } finally {
      await client.cluster.memberRemove(member!.ID);
      await learner.process.kill();
      await rm(dataDir, { recursive: true, force: true, maxRetries: 3 });
    }
  }

  /** Ends the leader by a signal, and starts its process again when `during` has returned. */
  async withoutLeader<Result>(signal: NodeJS.Signals, during: () => Promise<Result>): Promise<Result> {
    const at = this.members.findIndex((member) => member.endpoint === this.endpoints[0]);
    const { process, plan } = this.members[at]!;
    process.signal(signal);
    const result = await during();
    await process.kill();
    this.members[at] = this.spawn(plan);
    await this.members[at].healthy();
    await this.findLeader();
    return result;
  }

  signal(signal: NodeJS.Signals): void {
    for (const member of this.members) member.process.signal(signal);
  }

  /** Ends all members by SIGTERM, so that they write everything that they write at the end. */
  async stop(): Promise<void> {
    await Promise.all(this.members.map((member) => member.stop()));
  }

  async destroy(): Promise<void> {
    await Promise.all(this.members.map((member) => member.process.kill().catch(() => undefined)));
    for (const link of this.links) link.stop();
    await rm(this.directory, { recursive: true, force: true, maxRetries: 3 });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.destroy();
  }

  private spawn(plan: MemberPlan, plans = this.plans, more: readonly string[] = []): RunningMember {
    const { binary, command, firstArgs } = this.launch;
    const args = [...firstArgs, ...memberArgs(binary, plan, plans), ...this.extraArgs, ...more];
    return new RunningMember(plan, new TestProcess(command, args, { cwd: this.directory }));
  }

  private async findLeader(): Promise<void> {
    const endpoints = this.members.map((member) => member.endpoint);
    const tls = this.tls && {
      caPem: await readFile(this.tls.ca),
      certPem: await readFile(this.tls.client.cert),
      keyPem: await readFile(this.tls.client.key),
    };
    await using client = connect({ endpoints, tls });
    for (const deadline = Date.now() + leaderTimeoutMs; Date.now() < deadline; await delay(leaderPollMs)) {
      for (const endpoint of endpoints) {
        const status = await client.maintenance.status({ endpoint });
        if (status.leader === 0n || status.leader !== status.header?.memberId) continue;
        this.orderedEndpoints = [endpoint, ...endpoints.filter((other) => other !== endpoint)];
        return;
      }
    }
    throw new Error(`no member of ${this.side} leads`);
  }
}
