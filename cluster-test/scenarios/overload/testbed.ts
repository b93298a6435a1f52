/** Three members with TLS and a CPU limit, and the bystanders that depend on them. */
import { appendFile, mkdir } from "node:fs/promises";
import { join } from "node:path";
import { createSecureContext } from "node:tls";
import { connect, type QuorateClient } from "../../../src/client/index.js";
import { patienceMs } from "../../../test/support/patience.js";
import { type ClusterOptions, ProcessCluster } from "../../../test/support/processes/process-cluster.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { BystanderProcess } from "./bystander-process.js";
import type { BystanderSetup } from "./bystanders.js";
import type { Target } from "./connections.js";
import { CpuLimits } from "./cpu-limits.js";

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

export class Testbed {
  readonly targets: readonly Target[];
  readonly operator: QuorateClient;
  readonly bystanders = new BystanderProcess();
  readonly limits = new CpuLimits();
  /** Counts of lines in the members' logs. */
  logged = { lines: 0, degraded: 0 };
  isWarm = false;
  private readonly tls: BystanderSetup["tls"];

  private constructor(
    readonly setup: Setup,
    readonly cluster: ProcessCluster,
  ) {
    const { members } = cluster.certificates!;
    const tls = cluster.certificates!.forUser("root");
    this.tls = { ca: tls.caPem, cert: tls.certPem, key: tls.keyPem };
    const secureContext = createSecureContext(this.tls);
    this.targets = members.map(({ clientPort }) => ({ port: clientPort, secureContext }));
    this.operator = connect({ endpoints: cluster.endpoints, tls, timeouts: { callMs: patienceMs } });
    for (const at of members.keys()) {
      cluster.process(at).stderr.onLine((line) => {
        this.logged.lines++;
        if (line.includes('"this member is degraded"')) this.logged.degraded++;
      });
    }
  }

  static async start(setup: Setup): Promise<Testbed> {
    const cluster = await ProcessCluster.start(setup.binary, clusterOptions(setup));
    const testbed = new Testbed(setup, cluster);
    try {
      if (setup.cpuPercent !== undefined) for (const pid of testbed.pids) await testbed.limits.add(pid);
      if (setup.beside !== undefined) await cluster.makeLeader(0);
      const { hosts, ttlSeconds } = setup;
      const ports = testbed.targets.map(({ port }) => port);
      await testbed.bystanders.call("start", { ports, tls: testbed.tls, hosts, ttlSeconds });
      return testbed;
    } catch (error) {
      await testbed.destroy();
      throw error;
    }
  }

  get pids(): readonly number[] {
    return this.targets.map((_, at) => this.cluster.process(at).pid!);
  }

  async term(): Promise<number> {
    return Number((await this.operator.maintenance.status()).raftTerm);
  }

  async destroy(): Promise<void> {
    const { cluster, setup } = this;
    await this.bystanders[Symbol.asyncDispose]();
    await this.operator.close();
    await cluster.destroy();
    await this.limits.remove();
    if (setup.logs === undefined) return;
    await mkdir(setup.logs, { recursive: true });
    for (const at of this.targets.keys())
      await appendFile(
        join(setup.logs, `${cluster.plan(at).name}.log`),
        `${cluster.process(at).stderr.text}\n`,
      );
  }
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
