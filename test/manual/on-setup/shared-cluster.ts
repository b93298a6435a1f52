/** Three members as `quorate setup` makes them, which serve one page after the other. */
import { existsSync } from "node:fs";
import { join, relative } from "node:path";
import { expect } from "vitest";
import { connectFromEnv, type QuorateClient } from "../../../src/client/index.js";
import { patienceMs } from "../../support/patience.js";
import { readVariables, SetupCluster, untilReady } from "../../support/processes/setup-cluster.js";
import { makeTempDir, type TempDir } from "../../support/temp-dir.js";

/** As on real hosts, no member's certificate has the address 127.0.0.1. */
const addresses = ["127.0.0.2", "127.0.0.3", "127.0.0.4"];

export class SharedCluster {
  /** The members.env that the members run with. */
  #settings: Readonly<Record<string, string>> = {};
  /** The directory whose host folders they run with. */
  #directory = "";

  private constructor(
    readonly setup: SetupCluster,
    private readonly temp: TempDir,
  ) {}

  /** Starts no member before the first `reset`. */
  static async write(): Promise<SharedCluster> {
    const temp = await makeTempDir("backups");
    const flags = [`--backup-dir=${temp.path}`];
    return new SharedCluster(await SetupCluster.write({ addresses, flags }), temp);
  }

  get backups(): string {
    return this.temp.path;
  }

  get auditLogs(): readonly string[] {
    return this.setup.hosts.map((host) => join(this.setup.dataDirOf(host), "audit.log"));
  }

  asRoot(): QuorateClient {
    return connectFromEnv(join(this.setup.directory, "admin.env"), { timeouts: { callMs: patienceMs } });
  }

  /** Removes all that a page has left. Otherwise the rights of one page would hide those that the next one lacks. */
  async reset(): Promise<void> {
    await this.apply(this.setup.directory);
    await using client = this.asRoot();
    const { auth, kv, leases, limits } = client;
    for (const { limit } of (await limits.list()).limits) {
      const subject = limit!.subject!;
      await limits.remove(subject.$case === "user" ? { user: subject.value } : { prefix: subject.value });
    }
    for (const user of (await auth.userList()).users) if (user !== "root") await auth.userDelete(user);
    for (const role of (await auth.roleList()).roles) if (role !== "root") await auth.roleDelete(role);
    // A lease may expire before its turn.
    await Promise.allSettled((await leases.list()).leases.map(({ ID }) => leases.revoke(ID)));
    await kv.delete("", { prefix: true });
  }

  /** Stands in for `quorate setup apply`, which needs SSH: afterwards all members run with the members.env of that directory. */
  async apply(directory: string): Promise<void> {
    const settings = readVariables(join(directory, "members.env"));
    const { hosts, members } = this.setup;
    // Only `setup fleetlock` changes the host folders of a page's copy.
    const source = existsSync(join(directory, "zincati")) ? directory : this.setup.directory;
    if (JSON.stringify(settings) !== JSON.stringify(this.#settings) || source !== this.#directory)
      await Promise.all([...members.values()].map((member) => member.stop(patienceMs)));
    this.#settings = settings;
    this.#directory = source;
    const stopped = hosts.filter((host) => !members.get(host)?.running);
    await Promise.all(stopped.map((host) => untilReady(this.#start(host))));
    await using client = this.asRoot();
    const voters = async () => (await client.cluster.memberList()).members.filter((one) => !one.isLearner);
    await expect.poll(voters).toHaveLength(hosts.length);
  }

  /** Each member has its own address and machine, as on a host of its own. */
  #start(host: string) {
    const [address] = host.split(":");
    const own = Object.entries(this.#settings).map(([name, value]) => [
      name,
      value.replace("0.0.0.0", address!),
    ]);
    return this.setup.startMember(host, {
      folder: join(this.#directory, relative(this.setup.directory, this.setup.folderOf(host))),
      env: { ...Object.fromEntries(own), ETCD_FLEETLOCK_MACHINE_ID: address! },
    });
  }

  async stop(): Promise<void> {
    await this.setup.stop();
    await this.temp.remove();
  }
}
