/**
 * The fault "degraded": a minority of the members has a slow or stalled disk, is starved of CPU, is cut off from its peers but not from
 * its clients, or is killed. One episode follows another, and each is steady or intermittent.
 */

import { Dice } from "../../support/dice.js";
import { type AvailabilityChecks, answerBoundUs } from "../checks/availability-checks.js";
import { type ScriptDeps, ScriptedClient } from "../clients/scripted-client.js";
import type { Place } from "../machine/machines.js";
import { checksAvailability, type DegradedKind } from "../options.js";

/** The cluster has a leader by then. */
const firstEpisodeUs = 4_000_000;
/** A starved process runs for a tenth of each period, as under a CPU quota. */
const quotaPeriodUs = 100_000;
const intermittent = { onUs: 1_000_000, periodUs: 3_000_000 };

export class Degrader {
  private readonly dice: Dice;

  constructor(private readonly deps: ScriptDeps & { readonly availability: AvailabilityChecks }) {
    this.dice = Dice.of(deps.options.seed, "degrader");
  }

  start(): void {
    if (this.deps.options.faults.has("degraded")) this.at(firstEpisodeUs, () => this.episode());
  }

  private episode(): void {
    const { scheduler, options, coverage, trace } = this.deps;
    const { dice } = this;
    const beginUs = scheduler.nowUs;
    const endUs = Math.min(beginUs + dice.between(4_000_000, 12_000_000), options.durationMs * 1_000 - 1);
    if (endUs <= beginUs) return;
    const victims = this.victims();
    if (victims.length > 1) coverage.hit("degraded/two members");
    let kind = dice.pick(options.degradedKinds);
    for (const victim of victims) {
      const chosen = kind;
      const isIntermittent = chosen !== "killed" && dice.chance(0.25);
      trace.event(`${victim.machine.name} is degraded: ${chosen}${isIntermittent ? ", intermittently" : ""}`);
      if (chosen === "cutFromLeader" && victims.length === 1) this.readAt(victim, endUs);
      if (!isIntermittent) this.degrade(victim, chosen, endUs);
      else
        for (let us = beginUs; us < endUs; us += intermittent.periodUs)
          this.at(us, () => this.degrade(victim, chosen, Math.min(us + intermittent.onUs, endUs)));
      if (dice.chance(0.5)) kind = dice.pick(options.degradedKinds);
    }
    // The victims catch up before the next episode, so that a majority is always healthy.
    this.at(endUs + 3_000_000, () => this.episode());
  }

  /** A minority, often with the leader. */
  private victims(): Place[] {
    const { machines, history } = this.deps;
    const { voters } = history.configuration;
    let others = voters.flatMap((id) => machines.places.get(id) ?? []);
    const victims: Place[] = [];
    while (2 * (victims.length + 1) < voters.length && others.length > 0) {
      const leader = others.find(({ process }) => process?.role === "leader");
      const victim = leader !== undefined && this.dice.chance(0.4) ? leader : this.dice.pick(others);
      victims.push(victim);
      others = others.filter((other) => other !== victim);
    }
    return victims;
  }

  private degrade(place: Place, kind: DegradedKind, untilUs: number): void {
    const { scheduler, machines, availability, coverage } = this.deps;
    const { conditions } = place.machine.disk;
    const leftUs = (): number => Math.max(0, untilUs - scheduler.nowUs);
    coverage.hit(`degraded/${kind}`);
    availability.faultBegins(kind, place.process?.role === "leader");
    switch (kind) {
      case "slowDisk": {
        const syncUs = this.dice.pick([100_000, 600_000]);
        conditions.delayUs = () => Math.min(syncUs, leftUs());
        return;
      }
      case "stalledDisk":
        conditions.delayUs = leftUs;
        return;
      case "stalledLog":
        conditions.delayUs = (part) => (part === "log" ? leftUs() : 0);
        return;
      case "starved":
        for (let us = scheduler.nowUs; us < untilUs - quotaPeriodUs; us += quotaPeriodUs)
          this.at(us, () => pause(place, us + 0.9 * quotaPeriodUs));
        return;
      case "killed":
        machines.crash(place, { power: false, why: "killed" });
        machines.startAfter(leftUs(), place);
        this.at(untilUs, () => availability.faultEnds());
        return;
      default:
        this.cut(place, kind, untilUs);
    }
  }

  private cut({ machine: { id } }: Place, kind: DegradedKind, untilUs: number): void {
    const { machines, network, availability } = this.deps;
    const links: (readonly [bigint, bigint])[] = [];
    for (const [other, { process }] of machines.places) {
      if (other === id || (kind === "cutFromLeader" && process?.role !== "leader")) continue;
      if (kind !== "deaf") links.push([id, other]);
      if (kind !== "mute") links.push([other, id]);
    }
    for (const [from, to] of links) network.block(from, to);
    this.at(untilUs, () => {
      for (const [from, to] of links) network.unblock(from, to);
      availability.faultEnds();
    });
  }

  /** A member that has lost only its link to the leader must serve by itself, so this client's reads are not forwarded. */
  private readAt({ process }: Place, untilUs: number): void {
    const { scheduler, options, availability } = this.deps;
    if (process === undefined || !checksAvailability(options.faults)) return;
    const client = new ScriptedClient(0n, this.deps);
    for (let us = scheduler.nowUs + answerBoundUs; us < untilUs - answerBoundUs; us += answerBoundUs) {
      let isAnswered = false;
      this.at(us, async () => {
        isAnswered = await client.read(process);
      });
      this.at(us + answerBoundUs, () => availability.due(`a read at ${process.name}`, us, isAnswered));
    }
  }

  private at(timeUs: number, action: () => void): void {
    const { scheduler } = this.deps;
    scheduler.after(timeUs - scheduler.nowUs, undefined, action);
  }
}

function pause({ process }: Place, untilUs: number): void {
  if (process !== undefined) process.pausedUntilUs = Math.max(process.pausedUntilUs, untilUs);
}
