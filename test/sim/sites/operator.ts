/**
 * The operator of both sites, who does what the manual says (docs/recover/failover.md), and makes the usual mistakes: a promotion while the
 * primary lives, a command typed twice or at all members, a forgotten flag. Whoever knows less than the members needs the commands
 * to say in which state they end.
 */

import { GrpcCode, QuorateClientError } from "../../../src/client/errors.js";
import type { StandbyStatusResponse } from "../../../src/gen/quorate.js";
import { Dice } from "../../support/dice.js";
import type { ProgramDeps } from "./clients.js";
import type { SimulatedCluster } from "./cluster.js";
import type { Commands, Outcome } from "./commands.js";
import { unanswered } from "./connection.js";
import { Disasters } from "./disasters.js";
import { type AnySite, otherSite, type SiteName } from "./link.js";
import { type Chapter, type Disaster, disasters, type SiteFault } from "./options.js";

/** A sound cluster answers a command in this time, also after an election. */
const patienceMs = 20_000;
const commandMs = 10_000;
const statusMs = 1_000;

export class Operator implements Commands {
  /** The cluster that shall accept the writes. */
  active: SiteName = "a";
  /** Called as soon as `promote` has succeeded. */
  onPromoted: (site: SiteName) => void = () => {};
  /** True during a disaster, which must not end halfway. */
  isBusy = false;
  private readonly dice: Dice;
  private readonly disasters: Disasters;
  private stopped = false;
  /** True if the standby has once had a complete store. */
  private wasComplete = false;

  constructor(private readonly deps: ProgramDeps) {
    this.dice = Dice.of(deps.options.seed, "operator");
    this.disasters = new Disasters({ ...deps, operator: this });
  }

  stop(): void {
    this.stopped = true;
  }

  async run(): Promise<void> {
    const { world } = this.deps;
    const { a, b } = world.clusters;
    a.start();
    a.trouble();
    await world.pause(this.dice.between(500_000, 3_000_000));
    b.restart(a.urls);
    b.trouble();
    if (this.has("compact")) void this.compact();
    const chapters = [...(Object.keys(this.chapters) as Chapter[]), ...disasters].filter((name) =>
      this.has(name),
    );
    while (!this.stopped) {
      // The next blow may come during the standby's full resync.
      await this.pause(this.dice.pick([50_000, 3_000_000]));
      if (this.stopped) return;
      const standby = await this.status(otherSite(this.active));
      this.wasComplete ||= (standby?.timeMs ?? 0n) > 0n;
      if (!this.wasComplete) continue;
      const chapter = this.dice.pick(chapters);
      world.trace.event(`operator: ${chapter}, ${this.active} accepts the writes`);
      if (chapter in this.chapters) await this.chapters[chapter as Chapter]();
      else await this.endure(chapter as Disaster);
    }
  }

  private async endure(disaster: Disaster): Promise<void> {
    const { clusters } = this.deps.world;
    this.isBusy = true;
    await this.disasters.run(disaster);
    this.isBusy = false;
    if (!this.stopped) for (const cluster of Object.values(clusters)) cluster.trouble();
  }

  /** Makes one cluster accept the writes, and the other one follow it. All faults have ended. */
  async settle(): Promise<void> {
    const { world } = this.deps;
    const untilMs = world.nowMs + 2 * patienceMs;
    while (world.nowMs < untilMs) {
      const own = await this.status(this.active);
      const other = await this.status(otherSite(this.active));
      if (own?.role !== "active" && other?.role === "active") this.active = otherSite(this.active);
      else if (own?.role === "active" && other?.role === "standby" && !other.waits) return;
      else if (own?.role === "active") await this.askToFollow(otherSite(this.active), this.active);
      else if (own?.role === "handed over") await this.resume(this.active);
      else if (own?.role === "standby") await this.promote(this.active, { afterLastWrite: false });
      await world.pause(500_000);
    }
  }

  /** As the first member says that answers. */
  async status(site: AnySite): Promise<StandbyStatusResponse | undefined> {
    const { world } = this.deps;
    for (const url of this.shuffled(world.cluster(site))) {
      try {
        return await world.client(site, [url]).standby.status({ timeoutMs: statusMs });
      } catch (error) {
        if (!(error instanceof QuorateClientError)) throw error;
      }
    }
    return undefined;
  }

  private readonly chapters: Readonly<Record<Chapter, () => Promise<void>>> = {
    planned: async () => {
      const next = otherSite(this.active);
      if ((await this.promote(next, { afterLastWrite: true })) === "promoted") {
        await this.pause(1_000_000);
        await this.change(next);
      } else if ((await this.status(this.active))?.role === "handed over") await this.resume(this.active);
    },
    loss: async () => {
      const { clusters } = this.deps.world;
      const lost = this.active;
      clusters[lost].lose();
      await this.pause(500_000);
      const outcome = await this.promoteNow(otherSite(lost));
      await this.pause(2_000_000);
      if (outcome === "promoted" && !this.has("forget")) {
        await this.change(otherSite(lost));
        return;
      }
      clusters[lost].comeBack();
      if (outcome === "refused") return;
      await this.pause(8_000_000);
      await this.change(otherSite(lost));
    },
    majority: async () => {
      const { world } = this.deps;
      const old = this.active;
      const cluster = world.clusters[old];
      const next = otherSite(old);
      cluster.calm();
      await world.pause(2_000_000);
      cluster.lose(Math.floor(cluster.urls.length / 2));
      await world.pause(3_000_000);
      const outcome = await this.promoteNow(next);
      await world.pause(3_000_000);
      if (outcome === "promoted") await this.comeBackFenced(old);
      else cluster.comeBack();
      if (!this.stopped) cluster.trouble();
      if (outcome === "promoted") await this.change(next);
    },
    mistake: async () => {
      const mistaken = otherSite(this.active);
      if ((await this.promoteNow(mistaken)) === "refused") return;
      await this.pause(8_000_000);
      await this.change(this.dice.chance(0.5) ? mistaken : this.active);
    },
    restart: async () => {
      const site = this.dice.pick(["a", "b"] as const);
      const cluster = this.deps.world.clusters[site];
      const { standbyOf } = cluster;
      if (this.has("forget")) {
        cluster.restart([]);
        await this.pause(3_000_000);
      }
      cluster.restart(standbyOf);
    },
    leaders: async () => {
      const { a, b } = this.deps.world.clusters;
      for (const { leader, machines } of [a, b]) {
        if (leader === undefined) continue;
        machines.crash(leader, { power: false, why: "both leaders end" });
        machines.startAfter(this.dice.exponential(1_000_000), leader);
      }
    },
  };

  private has(fault: SiteFault): boolean {
    return this.deps.options.faults.includes(fault);
  }

  private pause(meanUs: number): Promise<void> {
    return this.deps.world.pause(this.dice.exponential(meanUs));
  }

  /** The old primary returns. As long as it can reach the new one, it must accept no write. */
  private async comeBackFenced(old: SiteName): Promise<void> {
    const { world, chronicle } = this.deps;
    const promoted = world.clusters[otherSite(old)];
    promoted.calm();
    await world.pause(2_000_000);
    const timeline = (await this.status(promoted.name))?.histories.at(-2)?.id;
    if (timeline !== undefined) chronicle.setFence({ timeline, sinceMs: world.nowMs });
    const { epoch } = world.link;
    world.clusters[old].comeBack();
    const untilMs = world.nowMs + 5_000;
    while (world.nowMs < untilMs && world.link.isSound && world.link.epoch === epoch)
      await world.pause(20_000);
    chronicle.setFence(undefined);
    if (!this.stopped) promoted.trouble();
  }

  /** `next` accepts the writes from now on, and the other site follows it: after a start with the flag, or by a command. */
  private async change(next: SiteName): Promise<void> {
    const { world } = this.deps;
    const { clusters } = world;
    this.active = next;
    // The full resync takes a while then, and the next blow may come before it is complete.
    if (this.has("slow") && this.dice.chance(0.5)) world.link.conditions.bytesPerSecond = 10_000;
    const follower = clusters[otherSite(next)];
    if (this.dice.chance(0.5)) follower.restart(clusters[next].urls);
    else follower.comeBack();
    const untilMs = world.nowMs + patienceMs;
    while (!this.stopped && world.nowMs < untilMs) {
      await this.pause(1_000_000);
      const status = await this.status(follower.name);
      if (status?.role === "standby") return this.deps.chronicle.chosen(world.nowMs);
      if (status !== undefined) await this.askToFollow(otherSite(next), next);
    }
  }

  async askToFollow(site: AnySite, primary: AnySite): Promise<void> {
    const { world } = this.deps;
    const of = world.cluster(primary).urls;
    world.trace.event(`operator: ${site} shall follow ${of.join()}`);
    await world
      .client(site, world.cluster(site).urls)
      .standby.begin(of, { timeoutMs: commandMs })
      .catch((error: unknown) => {
        unanswered(error);
        world.trace.event(`operator: ${site} does not follow: ${(error as Error).message}`);
      });
  }

  /** On the worst day. A standby that once had a complete store must be of use now. */
  private async promoteNow(site: SiteName): Promise<Outcome> {
    const { world, findings } = this.deps;
    const cluster = world.clusters[site];
    cluster.calm();
    const outcome = await this.promote(site, { afterLastWrite: false });
    if (outcome === "refused") {
      const status = await this.status(site);
      findings.add("promotable", `${site} is ${status?.role}, and cannot be promoted: ${this.refusal}`);
    }
    if (!this.stopped) cluster.trouble();
    return outcome;
  }

  private refusal = "";

  /** Repeats the command until the outcome is known. */
  async promote(site: AnySite, how: { readonly afterLastWrite: boolean }): Promise<Outcome> {
    const { world, chronicle } = this.deps;
    const cluster = world.cluster(site);
    const untilMs = world.nowMs + patienceMs;
    chronicle.promoting({ isPlanned: how.afterLastWrite });
    this.refusal = "no member answers";
    const others = this.has("repeat") ? cluster.urls.map((url) => this.type(site, url, how)) : [];
    while (world.nowMs < untilMs) {
      const url = this.dice.pick(cluster.urls);
      const printed = await this.type(site, url, how);
      if (printed !== undefined && site !== "c") this.onPromoted(site);
      const client = world.client(site, [url]);
      const status = await client.standby.status({ timeoutMs: statusMs }).catch(unanswered);
      if (status?.role === "active") {
        if (printed !== undefined && !chronicle.isDiscarding) chronicle.printed(printed);
        world.trace.event(
          `operator: ${site} is promoted at revision ${status.histories.at(-2)?.lastRevision}`,
        );
        return "promoted";
      }
      if (how.afterLastWrite && status !== undefined && printed === undefined) {
        if ((await Promise.all(others)).every((answer) => answer === undefined)) break;
      }
      await world.pause(300_000);
    }
    world.trace.event(`operator: ${site} was not promoted: ${this.refusal}`);
    return "refused";
  }

  /** Returns what the command prints. */
  private async type(site: AnySite, url: string, how: { readonly afterLastWrite: boolean }) {
    const { world } = this.deps;
    try {
      return await world.client(site, [url]).standby.promote(how, { timeoutMs: commandMs });
    } catch (error) {
      if (!(error instanceof QuorateClientError)) throw error;
      if (error.code === GrpcCode.FailedPrecondition) this.refusal = error.message;
      return undefined;
    }
  }

  private async resume(site: SiteName): Promise<void> {
    const { world, chronicle } = this.deps;
    world.trace.event(`operator: ${site} resumes`);
    const client = world.client(site, world.clusters[site].urls);
    chronicle.resumed((await this.status(site))?.histories ?? []);
    await client.standby.handOver([], { timeoutMs: commandMs }).catch(unanswered);
  }

  private async compact(): Promise<void> {
    const { world } = this.deps;
    while (!this.stopped) {
      await this.pause(2_000_000);
      const { kv } = world.client(this.active, world.clusters[this.active].urls);
      const newest = await kv
        .get("k", { prefix: true, countOnly: true, timeoutMs: statusMs })
        .catch(unanswered);
      const revision = Number(newest?.header?.revision ?? 0) - this.dice.pick([0, 10, 100]);
      this.deps.chronicle.compactions.add(revision);
      if (revision > 1) await kv.compact(revision, { timeoutMs: statusMs }).catch(unanswered);
    }
  }

  private shuffled({ urls }: SimulatedCluster): readonly string[] {
    const first = this.dice.below(urls.length);
    return [...urls.slice(first), ...urls.slice(0, first)];
  }
}
