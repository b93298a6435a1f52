/** The cluster of a load scenario, of any program, with the relays, the user and the CPU limits that the scenario needs. */
import { createSecureContext } from "node:tls";
import { connect, type QuorateClient } from "../../src/client/index.js";
import { handTo } from "../../test/support/cleanup.js";
import type { Access } from "../../test/support/clients/access.js";
import { patienceMs } from "../../test/support/patience.js";
import { type ClusterOptions, ProcessCluster } from "../../test/support/processes/process-cluster.js";
import type { ServerBinary } from "../../test/support/processes/server-binary.js";
import type { Target } from "../clients/plain-connection.js";
import { Links, memberRelaysOption } from "../faults/network/links.js";
import { Users } from "../workloads/users.js";
import { CpuLimits } from "./cpu-limits.js";

export interface TestbedOptions extends Omit<ClusterOptions, "behindRelays"> {
  /** Relays that can cut and delay the links. They add latency, and replace `environment`. */
  readonly hasRelays?: boolean;
  /** Variables of the members behind the relays. */
  readonly env?: Readonly<Record<string, string>>;
  /** Enables authentication. The user may use the keys below `<name>/`. */
  readonly user?: { readonly name: string; readonly tokenSeconds: number } | undefined;
}

export class Testbed {
  private constructor(
    readonly cluster: ProcessCluster,
    /** That of the user, if there is one. */
    readonly access: Access,
    private readonly relays: Links | undefined,
    private readonly limits: CpuLimits,
  ) {}

  static async start(
    binary: ServerBinary,
    { hasRelays, env = {}, user, ...options }: TestbedOptions,
  ): Promise<Testbed & AsyncDisposable> {
    await using cleanup = new AsyncDisposableStack();
    const limits = cleanup.use(new CpuLimits());
    const users = user && cleanup.use(await Users.prepare("simple"));
    const authArgs = user && users ? [...users.args, `--auth-token-ttl=${user.tokenSeconds}`] : [];
    const all = { ...options, extraArgs: [...authArgs, ...(options.extraArgs ?? [])] };
    const { cluster, links } = hasRelays
      ? await startBehindRelays(binary, all, env)
      : { cluster: await ProcessCluster.start(binary, all), links: undefined };
    cleanup.use(cluster);
    if (user) await users?.add(cluster, [user.name]);
    const access = user && users ? users.accessOf(user.name, cluster.access) : cluster.access;
    return handTo(cleanup, new Testbed(cluster, access, links, limits));
  }

  get links(): Links {
    if (this.relays === undefined) throw new Error("this testbed has no relays");
    return this.relays;
  }

  /** Root's certificate. It needs `tls: "renewable"`, as do `targets` and `connectAsRoot`. */
  get rootTls(): Readonly<Record<"ca" | "cert" | "key", string | Buffer | undefined>> {
    const { caPem, certPem, keyPem } = this.cluster.certificates!.forUser("root");
    return { ca: caPem, cert: certPem, key: keyPem };
  }

  /** One for each member. */
  targets(): readonly Target[] {
    const secureContext = createSecureContext(this.rootTls);
    return this.cluster.plans.map(({ clientPort }) => ({ port: clientPort, secureContext }));
  }

  connectAsRoot(): QuorateClient {
    const { endpoints, certificates } = this.cluster;
    return connect({ endpoints, tls: certificates!.forUser("root"), timeouts: { callMs: patienceMs } });
  }

  /** Gives each member a control group, without a limit yet. */
  async addCpuLimits(): Promise<void> {
    for (const { process } of this.cluster.members) await this.limits.add(process.pid);
  }

  /** In percent of one core, for each member. Undefined lifts the limits. */
  limitCpu(percent: number | undefined): Promise<void> {
    return this.limits.set(percent);
  }
}

/** The links close when the cluster is destroyed. */
async function startBehindRelays(
  binary: ServerBinary,
  options: ClusterOptions,
  env: Readonly<Record<string, string>>,
): Promise<{ readonly cluster: ProcessCluster; readonly links: Links }> {
  let links: Links | undefined;
  let cluster: ProcessCluster | undefined;
  const environment: ClusterOptions["environment"] = async ({ members }) => {
    const opened = binary.ours
      ? await Links.open(members)
      : await Links.openShared(members, (member) => cluster?.process(members.indexOf(member)).pid);
    links = opened;
    return {
      command: (member, path, args) => [
        "env",
        ...Object.entries(env).map(([name, value]) => `${name}=${value}`),
        `NODE_OPTIONS=${memberRelaysOption}`,
        `QUORATE_RELAYS=${opened.relaysOf(members.indexOf(member))}`,
        ...[path, ...args],
      ],
      remove: async () => opened.close(),
    };
  };
  cluster = await ProcessCluster.start(binary, { ...options, behindRelays: true, environment });
  return { cluster, links: links! };
}
