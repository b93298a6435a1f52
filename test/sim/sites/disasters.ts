/**
 * Events after which the fence must stop a site, or must not: restores, forced clusters, a third site, freezes, and links that work in one
 * direction. Each begins and ends with a primary and its standby. In between, the members suffer no other faults, so that the checks
 * (fence-checks.ts) can have time limits.
 */
import { Dice } from "../../support/dice.js";
import type { ProgramDeps } from "./clients.js";
import type { Commands } from "./commands.js";
import { unanswered } from "./connection.js";
import { FenceChecks } from "./fence-checks.js";
import { type AnySite, oneWayKinds, otherSite, type SiteName } from "./link.js";
import type { Disaster } from "./options.js";
import { type Restore, restoreCluster, saveSnapshot } from "./restored-cluster.js";

const catchUpMs = 20_000;
/** For one direction. */
const farUs = [100_000, 250_000, 600_000];
/** A survivor notices in this time that it has no leader, and has then been without one for 2 s. */
const leaderlessUs = 6_000_000;
/** Well below the 3 s for which a primary waits for the other site. */
const lateLinkUs = 1_000_000;
const failover = { afterLastWrite: false };
const switchover = { afterLastWrite: true };

export class Disasters {
  private readonly dice: Dice;
  private readonly checks: FenceChecks;

  constructor(private readonly deps: ProgramDeps & { readonly operator: Commands }) {
    this.dice = Dice.of(deps.options.seed, "disasters");
    this.checks = new FenceChecks(deps);
  }

  async run(disaster: Disaster): Promise<void> {
    const { world, operator, chronicle } = this.deps;
    world.link.isReserved = true;
    if (await this.settle()) {
      await this[disaster](operator.active, otherSite(operator.active));
      await this.settle();
    }
    chronicle.isDiscarding = false;
    world.link.isReserved = false;
  }

  /** The standby is promoted while the primary runs behind a broken link. */
  private async isolation(old: SiteName, next: SiteName): Promise<void> {
    const { world } = this.deps;
    world.link.cut();
    if (!(await this.promote(next))) return;
    await world.pause(this.dice.exponential(5_000_000));
    this.drawLink(old, next);
    await this.checks.expectStopped(old, next, { canAskAtOnce: false });
  }

  /** The standby is promoted while the primary is frozen. */
  private async freeze(old: SiteName, next: SiteName): Promise<void> {
    const { world } = this.deps;
    const forUs = this.dice.between(2_500_000, 9_000_000);
    world.clusters[old].freeze(forUs);
    const thawed = world.pause(forUs);
    const isPromoted = await this.promote(next);
    const canAskAtOnce = this.drawLink(old, next);
    await thawed;
    if (isPromoted) await this.checks.expectStopped(old, next, { canAskAtOnce });
  }

  /**
   * The standby is promoted while the primary has no quorum and the link is cut, so no survivor hears of it. The link returns after the
   * quorum, but within the time for which a primary waits.
   */
  private async quorum(old: SiteName, next: SiteName): Promise<void> {
    const { world } = this.deps;
    const cluster = world.clusters[old];
    world.link.cut();
    cluster.lose(Math.floor(cluster.urls.length / 2));
    await world.pause(leaderlessUs);
    if (!(await this.promote(next))) return;
    cluster.comeBack();
    const healed = this.checks
      .within(catchUpMs, async () => cluster.leader !== undefined)
      .then(() => world.pause(lateLinkUs))
      .then(() => world.link.heal());
    await Promise.all([healed, this.checks.expectStopped(old, next, { canAskAtOnce: true })]);
  }

  /** The primary loses its majority for good, and one member that may lag survives (docs/reference/manual-recovery.md). */
  private async force(old: SiteName, next: SiteName): Promise<void> {
    const { world, operator, chronicle } = this.deps;
    const lost = world.clusters[old];
    const [survivor, ...others] = lost.machines.places.keys();
    const lagging = this.dice.pick(["survivor", "survivor", "standby", "neither"] as const);
    if (lagging === "survivor") for (const other of others) lost.network.block(other, survivor!);
    if (lagging === "standby") world.link.cut();
    await world.pause(this.dice.exponential(3_000_000));
    lost.lose(1);
    await world.pause(1_000_000);
    const revisionAt = async (site: SiteName) => (await operator.status(site))?.header?.revision ?? 0n;
    const isStandbyAhead = (await revisionAt(next)) > (await revisionAt(old));
    lost.lose();
    const failsOver = isStandbyAhead || this.dice.chance(0.5);
    if (failsOver && !(await this.promote(next))) return;
    const canAskAtOnce = this.drawLink(old, next);
    chronicle.promoting({ isPlanned: false });
    chronicle.isDiscarding = failsOver;
    chronicle.wipedMs = world.nowMs;
    world.trace.event(`operator: ${old} starts with --force-new-cluster`);
    const forced = world.renew(old, 1);
    forced.forceFrom(lost);
    forced.restart(lost.standbyOf);
    if (failsOver) await this.checks.expectStopped(old, next, { canAskAtOnce });
    else await this.checks.expectService(old);
  }

  /** The primary is restored from a snapshot: alone, after a failover, or together with its standby. */
  private async restore(old: SiteName, next: SiteName): Promise<void> {
    const { world, operator } = this.deps;
    const restore = await this.backUp(old);
    if (restore === undefined) return;
    const variant = this.dice.pick(["alone", "after a failover", "both"] as const);
    world.clusters[old].lose();
    if (variant === "after a failover" && !(await this.promote(next))) return;
    world.trace.event(`operator: ${old} is restored with a bump of ${restore.bump ?? "its own"}: ${variant}`);
    if (variant === "both") {
      // A snapshot has no addresses, so only the site with the flag can connect.
      this.drawLink(old);
      await this.startRestored(next, restore, world.clusters[old].urls);
      await this.startRestored(old, restore, []);
      return this.checks.expectSeeded(next, old, { canAskAtOnce: false });
    }
    const hasFlag = this.dice.chance(0.5);
    const had = await operator.status(next);
    const follows = hasFlag && variant === "after a failover";
    this.drawLink(follows ? next : old);
    await this.startRestored(old, restore, hasFlag ? world.clusters[next].urls : []);
    if (variant === "alone") {
      await this.checks.expectService(old);
      await this.checks.expectKept(next, old, had);
    } else if (follows) {
      // The failover may have lost a part of the snapshot.
      await this.checks.expectNoticed(old, next);
    } else await this.choose(old, next);
  }

  /** A backup is restored at the standby's address: to seed the standby, or without the flag while the primary restarts. */
  private async copy(primary: SiteName, copy: SiteName): Promise<void> {
    const { clusters } = this.deps.world;
    const restore = await this.backUp(primary);
    if (restore === undefined) return;
    const hasFlag = this.dice.chance(0.5);
    const canAskAtOnce = this.drawLink(hasFlag ? primary : copy);
    await this.startRestored(copy, restore, hasFlag ? clusters[primary].urls : []);
    if (hasFlag) return this.checks.expectSeeded(copy, primary, { canAskAtOnce });
    clusters[primary].restart(this.dice.pick([[], clusters[copy].urls]));
    await this.choose(copy, primary);
  }

  /** Both sites continue. The operator lets the restored one win, or leaves it to `settle`. */
  private async choose(restored: SiteName, other: SiteName): Promise<void> {
    const { world, operator } = this.deps;
    await this.checks.expectUndecided(restored, other);
    if (this.dice.chance(0.5)) return;
    world.trace.event(`operator: ${restored} is promoted by force`);
    const { standby } = world.client(restored, world.clusters[restored].urls);
    await standby.promote({ force: true }).catch(unanswered);
    operator.active = restored;
    await this.checks.expectStopped(other, restored, { canAskAtOnce: false });
  }

  /** Saves a snapshot, and lets it age. */
  private async backUp(site: SiteName): Promise<Restore | undefined> {
    const { world } = this.deps;
    const file = await saveSnapshot(world.client(site, world.clusters[site].urls)).catch(unanswered);
    await world.pause(this.dice.exponential(2_000_000));
    return file && { file, bump: this.dice.pick([undefined, undefined, 0, 1_000_000_000]) };
  }

  /** A third site replaces the primary: as its second standby, or as the successor of its successor. */
  private async third(old: SiteName, next: SiteName): Promise<void> {
    const { world, operator, chronicle } = this.deps;
    const isChain = this.dice.chance(0.5);
    if (isChain) world.clusters[old].lose();
    if (isChain && !(await this.promote(next))) return;
    const source = isChain ? next : old;
    world.trace.event(`operator: c starts as a standby of ${source}`);
    const third = world.renew("c", 1);
    third.restart(world.clusters[source].urls);
    if (await this.hasCaughtUp("c")) {
      if (!isChain) world.clusters[old].lose();
      // The other standby may have more.
      chronicle.isDiscarding = !isChain;
      if ((await operator.promote("c", isChain ? switchover : failover)) === "promoted") {
        if (isChain) await this.follow(next, "c");
        const canAskAtOnce = this.drawLink(old, isChain ? next : "c");
        world.clusters[old].comeBack();
        await this.checks.expectStopped(old, "c", { canAskAtOnce });
        world.link.heal();
        await this.follow(next, "c");
        chronicle.isDiscarding = false;
        await this.promote(next);
      }
    }
    third.lose();
    chronicle.wipedMs = world.nowMs;
    world.third = undefined;
    for (const site of [old, next])
      await world.client(site, world.clusters[site].urls).standby.forget(third.urls).catch(unanswered);
  }

  /** The primary returns, and cannot ask its standby. */
  private async silence(primary: SiteName, standby: SiteName): Promise<void> {
    const { world } = this.deps;
    const { link, clusters } = world;
    const why = this.dice.pick(["lost", "frozen", "cut", ...oneWayKinds] as const);
    world.trace.event(`operator: the standby cannot be asked: ${why}`);
    if (why === "frozen") clusters[standby].freeze(25_000_000);
    else if (why === "cut") link.cut();
    else if (why !== "lost") link.block({ blocked: primary, how: why });
    const canTell = link.oneWay !== undefined && this.dice.chance(0.3);
    if (why === "lost" || (link.oneWay !== undefined && !canTell)) clusters[standby].lose();
    if (this.dice.chance(0.5)) clusters[primary].restart(this.dice.pick([[], clusters[standby].urls]));
    else {
      clusters[primary].freeze(3_000_000);
      await world.pause(3_000_000);
    }
    await this.checks.expectService(primary);
    if (!canTell) this.checks.expectRisk(primary);
  }

  /**
   * Lets the sites talk: normally, over a long distance, or only if the other side connects, for one of `blockable`. Returns true if the first
   * of them gets an answer at once.
   */
  private drawLink(...blockable: readonly [AnySite, ...AnySite[]]): boolean {
    const { link, trace } = this.deps.world;
    link.heal();
    if (this.dice.chance(0.5)) link.reset();
    if (this.dice.chance(0.4))
      link.block({ blocked: this.dice.pick(blockable), how: this.dice.pick(oneWayKinds) });
    const isFar = this.dice.chance(0.3);
    if (isFar) link.conditions.delayUs = this.dice.pick(farUs);
    trace.event(
      `the link: ${link.conditions.delayUs / 1_000} ms, ${JSON.stringify(link.oneWay ?? "both ways")}`,
    );
    return !isFar && link.oneWay?.blocked !== blockable[0];
  }

  private async startRestored(site: SiteName, restore: Restore, standbyOf: readonly string[]): Promise<void> {
    const { world, chronicle, findings } = this.deps;
    // After the operator's own bump, clients may have seen the next revisions, and everything is compacted.
    if (restore.bump !== undefined)
      findings.waive("one value", "compare", "watch", "rising", "lost wait", "retention");
    chronicle.isDiscarding = true;
    const cluster = world.renew(site);
    chronicle.wipedMs = world.nowMs;
    await restoreCluster(world, cluster, restore);
    cluster.restart(standbyOf);
  }

  private async promote(site: SiteName): Promise<boolean> {
    const { operator } = this.deps;
    const isPromoted = (await operator.promote(site, failover)) === "promoted";
    if (isPromoted) operator.active = site;
    return isPromoted;
  }

  private async follow(site: AnySite, primary: AnySite): Promise<void> {
    await this.deps.operator.askToFollow(site, primary);
    await this.hasCaughtUp(site);
  }

  /** Ends all faults. Returns true once one site replicates the other. */
  private async settle(): Promise<boolean> {
    const { world, operator } = this.deps;
    world.link.heal();
    for (const cluster of Object.values(world.clusters)) {
      cluster.calm();
      cluster.comeBack();
    }
    await operator.settle();
    return this.hasCaughtUp(otherSite(operator.active));
  }

  /** True if the site has everything that its primary had at the call. */
  private hasCaughtUp(site: AnySite): Promise<boolean> {
    const { world, operator } = this.deps;
    const sinceMs = world.nowMs;
    return this.checks.within(catchUpMs, async () => {
      const status = await operator.status(site);
      return status?.role === "standby" && status.problem === "" && Number(status.timeMs) > sinceMs;
    });
  }
}
