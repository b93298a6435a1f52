/** Three members with TLS and a CPU limit, and the hosts that depend on them. */
import { appendFile, mkdir } from "node:fs/promises";
import { join } from "node:path";
import { createSecureContext } from "node:tls";
import { connect, type QuorateClient } from "../../../src/client/index.js";
import { patienceMs } from "../../../test/support/patience.js";
import { startLinks } from "../../../test/support/processes/cluster.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { loopback, type VictimOptions, Victims } from "../../cluster/victims.js";
import type { Target } from "./connections.js";
import { CpuLimits } from "./cpu-limits.js";
import { Hosts } from "./hosts.js";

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

export class Cluster {
  readonly targets: readonly Target[];
  readonly operator: QuorateClient;
  readonly hosts: Hosts;
  readonly limits = new CpuLimits();
  /** Counts of lines in the members' logs. */
  logged = { lines: 0, degraded: 0 };
  isWarm = false;

  private constructor(
    readonly setup: Setup,
    readonly victims: Victims,
  ) {
    const { members } = victims.certificates!;
    const tls = victims.certificates!.forUser("root");
    const secureContext = createSecureContext({ ca: tls.caPem, cert: tls.certPem, key: tls.keyPem });
    this.targets = members.map(({ clientPort }) => ({ port: clientPort, secureContext }));
    this.operator = connect({ endpoints: victims.endpoints, tls, timeouts: { callMs: patienceMs } });
    this.hosts = new Hosts(setup.hosts, setup.ttlSeconds);
    for (const at of members.keys()) {
      victims.process(at).stderr.onLine((line) => {
        this.logged.lines++;
        if (line.includes('"this member is degraded"')) this.logged.degraded++;
      });
    }
  }

  static async start(setup: Setup): Promise<Cluster> {
    const victims = await Victims.start(setup.binary, victimOptions(setup));
    const cluster = new Cluster(setup, victims);
    try {
      if (setup.cpuPercent !== undefined) for (const pid of cluster.pids) await cluster.limits.add(pid);
      if (setup.beside !== undefined) await victims.makeLeader(0);
      await cluster.hosts.start(cluster.targets);
      return cluster;
    } catch (error) {
      await cluster.destroy();
      throw error;
    }
  }

  get pids(): readonly number[] {
    return this.targets.map((_, at) => this.victims.process(at).pid!);
  }

  async term(): Promise<number> {
    return Number((await this.operator.maintenance.status()).raftTerm);
  }

  async destroy(): Promise<void> {
    const { victims, setup } = this;
    this.hosts.close();
    await this.operator.close();
    await victims.destroy();
    await this.limits.remove();
    if (setup.logs === undefined) return;
    await mkdir(setup.logs, { recursive: true });
    for (const at of this.targets.keys())
      await appendFile(
        join(setup.logs, `${victims.member(at).name}.log`),
        `${victims.process(at).stderr.text}\n`,
      );
  }
}

function victimOptions({ binary, beside, flags, linkDelayMs }: Setup): VictimOptions {
  return {
    count: 3,
    withTls: true,
    // At bcrypt's default cost, a quarter of a core checks too few passwords for a rate to be measured.
    extraArgs: [`--quota-backend-bytes=${2 ** 33}`, "--bcrypt-cost=6"],
    other: beside && { binary: beside, count: 1 },
    behindRelays: linkDelayMs !== undefined,
    async ground({ members }) {
      const links = linkDelayMs === undefined ? [] : await startLinks(members, linkDelayMs);
      return {
        ...(await loopback()),
        command: (_, path, args) => [path, ...args, ...(path === binary.path ? flags : [])],
        remove: async () => void (await Promise.all(links.map((link) => link.stop()))),
      };
    },
  };
}
