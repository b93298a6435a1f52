/** The fleet's store: three members from `quorate setup`, with TLS and logins. Hosts and readers have only the rights of `setup app`. */
import { join } from "node:path";
import { connectFromEnv, type QuorateClient } from "../../../src/client/index.js";
import { handTo } from "../../../test/support/cleanup.js";
import { httpGet } from "../../../test/support/clients/http-get.js";
import { run } from "../../../test/support/fakes/fake-host.js";
import { freePorts } from "../../../test/support/network/ports.js";
import { patienceMs } from "../../../test/support/patience.js";
import { poll } from "../../../test/support/polling.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { SetupCluster, untilReady } from "../../../test/support/processes/setup-cluster.js";
import { serviceNames } from "./layout.js";

export const patience = { timeoutMs: patienceMs, pauseMs: 500 };

export class FleetStore {
  private constructor(
    private readonly cluster: SetupCluster,
    private readonly binary: ServerBinary,
    private readonly ports: { readonly fleetLock: readonly number[]; readonly metrics: readonly number[] },
  ) {}

  static async start(binary: ServerBinary): Promise<FleetStore & AsyncDisposable> {
    await using cleanup = new AsyncDisposableStack();
    const cluster = cleanup.use(await SetupCluster.write());
    const { length } = cluster.hosts;
    const ports = { fleetLock: await freePorts(length), metrics: await freePorts(length) };
    const store = new FleetStore(cluster, binary, ports);
    await Promise.all(cluster.hosts.map((_, at) => store.startMember(at)));
    await cluster.setup("app", "host", "--reboots", ...serviceNames.map((name) => `--registers=${name}`));
    await cluster.setup("app", "gateway", ...serviceNames.map((name) => `--resolves=${name}`));
    return handTo(cleanup, store);
  }

  connectAs(app: "host" | "gateway"): QuorateClient {
    return this.connect(`apps/${app}/client.env`);
  }

  /** The URL of any member, as behind a load balancer. */
  fleetLockUrl(): string {
    const { fleetLock } = this.ports;
    return `http://127.0.0.1:${fleetLock[Math.floor(Math.random() * fleetLock.length)]}`;
  }

  /** Runs `quorate …` as root, and returns its output. */
  async command(...args: readonly string[]): Promise<string> {
    const { endpoints, root } = this.cluster;
    const access = [
      `--endpoints=${endpoints}`,
      `--cacert=${root.ca}`,
      `--cert=${root.cert}`,
      `--key=${root.key}`,
    ];
    const timeouts = [`--dial-timeout=${patienceMs}ms`, `--command-timeout=${patienceMs}ms`];
    const { exitCode, out, error } = await run([...args, ...access, ...timeouts], { program: "quorate" });
    if (exitCode !== 0) throw new Error(`${args.join(" ")}: ${error}`);
    return String(out);
  }

  async revision(): Promise<bigint> {
    await using client = this.connect("admin.env");
    return (await client.kv.get("any")).header.revision;
  }

  /** The series of a metric, for each member. */
  metric(name: string): Promise<readonly (readonly string[])[]> {
    return Promise.all(
      this.ports.metrics.map(async (port) => {
        const { body } = await httpGet(`http://127.0.0.1:${port}/metrics`);
        return body.split("\n").filter((line) => line.split(/[ {]/, 1)[0] === name);
      }),
    );
  }

  /** Kills a member in that role, and resolves when it serves again. */
  async killAndRestart(role: "leader" | "follower"): Promise<void> {
    const findLeader = async () => {
      const at = (await this.metric("etcd_server_is_leader")).findIndex(([line]) => line?.endsWith(" 1"));
      return at >= 0 && at;
    };
    const leader = await poll(findLeader, patience, () => "no member leads");
    const { hosts, members } = this.cluster;
    const at = role === "leader" ? leader : (leader + 1) % hosts.length;
    const member = members.get(hosts[at]!)!;
    await member.kill();
    await this.startMember(at);
  }

  private connect(file: string): QuorateClient {
    const timeouts = { dialMs: patienceMs, callMs: patienceMs };
    return connectFromEnv(join(this.cluster.directory, file), { timeouts });
  }

  /** Each member has a machine of its own, outside the fleet. */
  private async startMember(at: number): Promise<void> {
    const { cluster, binary, ports } = this;
    const env = {
      ETCD_FLEETLOCK_MACHINE_ID: `store-${at + 1}`,
      ETCD_FLEETLOCK_USER: "host",
      ETCD_LISTEN_FLEETLOCK_URLS: `http://127.0.0.1:${ports.fleetLock[at]}`,
      ETCD_LISTEN_METRICS_URLS: `http://127.0.0.1:${ports.metrics[at]}`,
      ETCD_METRICS_NAME_CLIENTS: "true",
    };
    await untilReady(cluster.startMember(cluster.hosts[at]!, { env, binary }));
  }
}
