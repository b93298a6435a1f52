/** The ways back after the loss of a cluster. Each one saves the present state, from which a cluster can later be started any number of times. */
import { Violation } from "../../checks/violation.js";
import type { Host } from "../host.js";
import { Operator } from "../operator.js";
import { hasBackups, type Recovery } from "../options.js";
import { initialCluster, Site } from "../site.js";
import { Namespace } from "../system/net.js";
import { type File, Folder } from "../system/volume.js";
import type { World } from "../world.js";
import { type Store, timeoutMs } from "./store.js";

/** Starts a cluster from a saved state, and makes it the primary. No other one runs then. */
export type Recover = () => Promise<void>;

/** What a restore reads, by its path on each host. */
type Source =
  { readonly path: "saved.db"; readonly node: File } | { readonly path: "backups"; readonly node: Folder };

/** A write is at each member and in the backups after this time. */
const spreadSeconds = 3;
const patienceSeconds = 20;
const auto = "--initial-cluster-state=auto";

export class Recoveries implements Record<Recovery, () => Promise<Recover>> {
  private readonly earlier: Recover[] = [];
  private standbys = 0;

  constructor(
    private readonly world: World,
    private readonly store: Store,
  ) {}

  async save(recovery: Recovery): Promise<Recover> {
    await this.world.pause(spreadSeconds);
    const recover = await this[recovery]();
    this.earlier.push(recover);
    return recover;
  }

  /** One file is restored twice, an older one after a newer timeline, or an abandoned failover is repeated. */
  async again(): Promise<Recover> {
    return this.earlier.length === 0 ? this.restore() : this.world.dice.pick(this.earlier);
  }

  async restore(): Promise<Recover> {
    const site = this.store.primary;
    const source = await this.source();
    return async () => {
      this.wipe(site, source);
      for (const host of site.hosts) {
        const flags = [...host.identityFlags, initialCluster(site.hosts)];
        await must(host, ["etcdutl", "snapshot", "restore", `/${source.path}`, ...flags]);
        // An operator goes from host to host.
        await this.world.pause(this.world.dice.exponential(1));
      }
      site.start();
    };
  }

  async restoreFrom(): Promise<Recover> {
    const site = this.store.primary;
    const source = await this.source();
    return async () => {
      this.wipe(site, source);
      for (const host of site.hosts) host.flags = [...host.flags, auto, `--restore-from=/${source.path}`];
      site.start();
      await this.confirmPrimary(site);
    };
  }

  /** The survivor lacks the latest writes. The other members are rebuilt from it. */
  async force(): Promise<Recover> {
    const { world } = this;
    const site = this.store.primary;
    const survivor = world.dice.pick(site.hosts);
    const { flags } = survivor;
    const volume = survivor.volume.copy();
    return async () => {
      this.wipe(site);
      for (const host of site.hosts) host.flags = flags;
      survivor.mount(volume.copy());
      survivor.start(["--force-new-cluster"]);
      await this.served(site, [survivor]);
      if (flags.includes(auto)) return site.start();
      const operator = new Operator(world, site);
      for (const host of site.hosts) if (host !== survivor) await operator.rebuild(host, survivor);
    };
  }

  /** A new standby catches up, and is then switched off until its promotion. */
  async failover(): Promise<Recover> {
    const standby = await this.startStandby();
    const host = standby.hosts[0]!;
    const saved = standby.hosts.map(({ volume, flags }) => ({ volume: volume.copy(), flags }));
    standby.stop();
    return async () => {
      this.wipe(standby);
      for (const [at, one] of standby.hosts.entries()) {
        one.mount(saved[at]!.volume.copy());
        one.flags = saved[at]!.flags;
      }
      standby.start();
      const promote = ["quorate", "standby", "promote", `--endpoints=${standby.endpoints}`];
      await this.world.pause(spreadSeconds);
      await this.expect("the promotion", async () => (await host.type(promote)).status === 0);
    };
  }

  /** Resolves when each of `hosts` serves linearizable reads. */
  served(site: Site, hosts = site.hosts): Promise<void> {
    const reads = () => Promise.all(hosts.map((host) => site.read(host)));
    return this.expect(`the start of ${site.name}`, async () => !(await reads()).includes(undefined));
  }

  /** One that reads the backups may have the primary's manifest in another namespace, and thus its cluster ID. */
  private async startStandby(): Promise<Site> {
    const { world, store } = this;
    const { primary } = store;
    const name = "bcdefghijklmnopqrstuvwxyz"[this.standbys++]!;
    const isTwin = hasBackups(world.options) && world.dice.chance(0.5);
    const standby = isTwin
      ? new Site(world, name, new Namespace(), primary.manifest)
      : new Site(world, name, primary.namespace, { ...primary.manifest, subnet: `10.${this.standbys}.0` });
    const backups = new Folder();
    for (const host of standby.hosts) {
      host.root.set("backups", backups).set("primary", primary.hosts[0]!.root.get("backups")!);
      host.flags = [...host.flags, `--standby-of=${isTwin ? "/primary" : primary.endpoints}`];
    }
    standby.start();
    const { header } = await store.insist((kv) => kv.get("any", { timeoutMs }));
    await this.expect("the standby's resync", async () => {
      const answer = await standby.ask(standby.hosts[0]!, ({ kv }) =>
        kv.get("any", { serializable: true, timeoutMs }),
      );
      return answer?.header?.revision === header!.revision;
    });
    await world.pause(1);
    return standby;
  }

  private async source(): Promise<Source> {
    const { world } = this;
    const host = world.dice.pick(this.store.primary.hosts);
    if (hasBackups(world.options) && world.dice.chance(0.6))
      return { path: "backups", node: (host.root.get("backups") as Folder).copy() };
    await must(host, ["etcdctl", "snapshot", "save", "/saved.db", `--endpoints=${host.clientUrl}`]);
    return { path: "saved.db", node: host.root.get("saved.db") as File };
  }

  /** Leaves `site` nothing but `source`, so that no file tells of a later timeline. Clients turn to it. */
  private wipe(site: Site, source?: Source): void {
    const backups = source?.path === "backups" ? source.node.copy() : new Folder();
    for (const host of site.hosts) {
      host.mount();
      host.root.set("backups", backups);
      if (source?.path === "saved.db") host.root.set(source.path, source.node.copy());
      host.flags = [initialCluster(site.hosts), ...site.manifest.flags];
    }
    this.store.primary = site;
  }

  /** Members wait for this flag if their state names another site. */
  private async confirmPrimary(site: Site): Promise<void> {
    await this.world.pause(spreadSeconds);
    const problems = await new Operator(this.world, site).problemsAt(site.hosts[0]!);
    const [flag] = /--restore-as-primary=\d+/.exec(problems.map(({ advice }) => advice).join()) ?? [];
    if (flag === undefined) return;
    site.stop();
    for (const host of site.hosts) host.start([flag]);
  }

  private async expect(what: string, isDone: () => Promise<boolean>): Promise<void> {
    if (!(await this.world.soon(patienceSeconds, isDone))) throw new Violation("liveness", `${what} fails`);
  }
}

async function must(host: Host, words: readonly string[]): Promise<void> {
  const { status, lines } = await host.type(words);
  if (status !== 0) throw new Violation("restore", `${host.label}: ${lines.at(-1)}`);
}
