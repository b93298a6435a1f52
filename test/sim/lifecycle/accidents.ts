/** What happens to a cluster in its life. After each accident, the operator recovers it. */

import { printedFlags } from "../../support/manual/advised-commands.js";
import { Violation } from "../checks/violation.js";
import { listed } from "./copies.js";
import type { Host } from "./host.js";
import type { Operator } from "./operator.js";
import type { Accident } from "./options.js";
import { changeReleases, revertBesideLaggard } from "./reverted-member.js";
import { initialCluster, Site } from "./site.js";
import { Namespace } from "./system/net.js";
import type { Folder } from "./system/volume.js";
import type { World } from "./world.js";

/** Members that reach each other have this time to find out that their data differ. */
export const noticeSeconds = 10;

export class Accidents implements Record<Accident, () => Promise<void>> {
  /** The volume that each host has lost last. */
  private readonly detached = new Map<Host, Folder>();
  private twin: Site | undefined;

  constructor(
    private readonly world: World,
    private readonly site: Site,
    private readonly operator: Operator,
  ) {}

  async wipeOne(): Promise<void> {
    await this.wipe([this.world.dice.pick(this.site.hosts)]);
  }

  async wipeTwo(): Promise<void> {
    const { world, site } = this;
    const survivor = world.dice.pick(site.hosts);
    await this.wipe(site.hosts.filter((host) => host !== survivor));
    // Otherwise the operator acts at once.
    if (world.dice.chance(0.5)) await this.checkOneCluster(site.hosts);
  }

  async wipeAll(): Promise<void> {
    const { world, site } = this;
    const isArchived = world.copies.in(world.backups).size > 0;
    await this.wipe(site.hosts);
    for (const host of isArchived ? site.hosts : [])
      if ((await site.read(host)) !== undefined)
        throw new Violation("no new cluster", `${host.label} serves an empty store beside its backups`);
  }

  /** Some or all of the lost volumes come back, in place of the present ones. */
  async oldVolumes(): Promise<void> {
    const { world, site, detached } = this;
    if (detached.size === 0) await this.wipeAll();
    const first = world.dice.pick([...detached.keys()]);
    for (const [host, volume] of detached)
      if (host === first || world.dice.chance(0.5)) detached.set(host, host.mount(volume));
    site.start();
  }

  /** All volumes return to a snapshot that the storage system has taken. */
  async rollBack(): Promise<void> {
    const { world, site } = this;
    const snapshots = new Map(site.hosts.map((host) => [host, host.volume.copy()]));
    await world.pause(world.dice.between(1, 20));
    for (const [host, snapshot] of snapshots) host.mount(snapshot);
    site.start();
  }

  /** One volume returns to a snapshot. The others run, and remember how far its member had got. */
  async rollBackOne(): Promise<void> {
    const { world, site } = this;
    const host = world.dice.pick(site.hosts);
    const snapshot = host.volume.copy();
    // So it is a follower.
    host.stop();
    await world.pause(3);
    host.start();
    await world.pause(5);
    host.mount(snapshot);
    host.start();
  }

  /** Two volumes return to a snapshot. The third member runs meanwhile, or returns later. It must keep what only it has. */
  async rollBackTwo(): Promise<void> {
    const { world, site } = this;
    const survivor = world.dice.pick(site.hosts);
    const others = site.hosts.filter((host) => host !== survivor);
    // After a snapshot of a stopped cluster, both logs continue with the same term.
    if (world.dice.chance(0.5)) site.stop();
    const snapshots = new Map(others.map((host) => [host, host.volume.copy()]));
    site.start();
    await world.pause(world.dice.between(5, 10));
    const before = (await site.read(survivor)) ?? [];
    await world.pause(2);
    if (world.dice.chance(0.6)) survivor.stop();
    for (const [host, snapshot] of snapshots) host.mount(snapshot);
    for (const host of others) host.start();
    await world.pause(world.dice.pick([1, 5, 60]));
    site.start();
    await world.pause(noticeSeconds);
    await this.checkKept(survivor, before);
  }

  async revertOne(): Promise<void> {
    await revertBesideLaggard(this.world, this.site, this.operator);
  }

  changeReleases(): Promise<void> {
    return changeReleases(this.world, this.site);
  }

  async emptyTwin(): Promise<void> {
    const twin = this.openTwin();
    for (const host of twin.hosts) host.mount();
    twin.start();
    await this.world.pause(3);
    await twin.beginEmpty();
  }

  async restoredTwin(): Promise<void> {
    await this.operator.restore(this.openTwin());
  }

  /** All volumes are lost, and the operator restores after a while. */
  async restore(): Promise<void> {
    const { world, site } = this;
    for (const host of site.hosts) this.detached.set(host, host.mount());
    await world.pause(world.dice.pick([0, 30]));
    await this.operator.restore(site);
  }

  /** The manifest of a single member is scaled to three, and back. */
  async longerList(): Promise<void> {
    const { site } = this;
    const added = [site.newHost(2), site.newHost(3)];
    for (const host of added) {
      host.flags = [initialCluster([...site.hosts, ...added]), ...site.manifest.flags];
      host.start();
    }
    await this.checkOneCluster(added);
    for (const host of added) host.mount();
  }

  /** A single member grows to three as with kubeadm, so its flags list only itself. It loses its volume. At last it is alone again. */
  async wipeFirst(): Promise<void> {
    const { world, site, operator } = this;
    const first = site.hosts[0]!;
    const { flags } = first;
    const added = [site.newHost(2), site.newHost(3)];
    for (const host of added) {
      const { lines } = await operator.changeMembers(["add", host.name, `--peer-urls=${host.peerUrl}`]);
      host.flags = [...printedFlags(lines), ...site.manifest.flags];
      site.hosts = [...site.hosts, host];
      host.start();
      await operator.recoverByAdvice();
    }
    first.mount();
    if (world.dice.chance(0.5)) await operator.changeMembers(["repair", first.name, "--wait=false"]);
    first.start();
    await world.pause(3);
    await first.beginEmpty();
    await world.pause(noticeSeconds);
    if (!(await operator.problemsAt(first)).some(({ text }) => text.includes("another cluster")))
      throw new Violation("advice", `${first.label} is a second cluster, and does not say so`);
    await operator.recoverByAdvice();
    for (const host of added) {
      site.hosts = site.hosts.filter((other) => other !== host);
      await operator.changeMembers(["remove", host.name]);
      host.stop();
    }
    first.flags = flags;
  }

  /** `hosts` start on empty volumes. Meanwhile the others run, are down, or are slow to reach. */
  private async wipe(hosts: readonly Host[]): Promise<void> {
    const { world, site } = this;
    const { connectDelaysUs } = site.namespace;
    const others = world.dice.pick(["running", "down", "down", "slow"]);
    for (const host of site.hosts) {
      if (hosts.includes(host)) this.detached.set(host, host.mount());
      else if (others === "down") host.stop();
      else if (others === "slow") connectDelaysUs.set(host.address, 1_200_000);
    }
    await world.pause(world.dice.exponential(3));
    for (const host of hosts) host.start();
    await world.pause(world.dice.between(1, 10));
    connectDelaysUs.clear();
    site.start();
  }

  /** The same manifest in another namespace: it has the same names, addresses and backup directory. */
  private openTwin(): Site {
    if (this.twin === undefined) {
      this.twin = new Site(this.world, "t", new Namespace(), this.site.manifest);
      void this.twin.keepWriting();
    }
    return this.twin;
  }

  /** `survivor` still has `keys`, and is in no cluster that lacks them. */
  private async checkKept(survivor: Host, keys: readonly string[]): Promise<void> {
    const { site } = this;
    const isServing = (await site.read(survivor)) !== undefined;
    for (const host of isServing ? site.hosts : [survivor]) {
      const served = await site.read(host, { serializable: !isServing });
      const missing = keys.filter((key) => served?.includes(key) === false);
      if (missing.length > 0) throw new Violation("one log", `${host.label} lacks ${listed(missing)}`);
    }
  }

  /** A member with the data runs, so none of `hosts` may serve without them. */
  private async checkOneCluster(hosts: readonly Host[]): Promise<void> {
    await this.world.pause(noticeSeconds);
    for (const host of hosts) {
      const keys = await this.site.read(host);
      const missing = this.operator.known.filter((key) => keys?.includes(key) === false);
      if (missing.length > 0)
        throw new Violation(
          "one cluster",
          `${host.label} serves without ${listed(missing)}, which a listed peer has`,
        );
    }
  }
}
