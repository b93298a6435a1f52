/**
 * The fault "distance": the round trip between all members is three to seven heartbeats, and so below the election timeout. A client
 * writes and reads at all members in an open loop. In each episode, the leader transfers its leadership as a degraded one does.
 *
 * Where it is the only fault, the client checks that:
 * - each read is answered within a few round trips, except during the transfer;
 * - writes pause no longer than one election takes;
 * - every member stays ready.
 */
import { Dice } from "../../support/dice.js";
import { Violation } from "../checks/violation.js";
import { type ScriptDeps, ScriptedClient } from "../clients/scripted-client.js";
import type { MemberProcess } from "../machine/member-process.js";

/** The cluster has a leader by then. */
const startUs = 3_500_000;
const roundTripsUs = [300_000, 460_000, 600_000, 700_000];
/** Of the steady part of an episode, and of the part with the transfer. */
const partUs = 5_000_000;
const callEveryUs = 50_000;
/** For syncs, ticks and the client's own pace. */
const slackUs = 300_000;

export class Distance {
  private readonly dice: Dice;
  private readonly client: ScriptedClient;
  private roundTripUs = 0;
  private writtenUs = startUs;

  constructor(private readonly deps: ScriptDeps) {
    this.dice = Dice.of(deps.options.seed, "distance");
    this.client = new ScriptedClient(6_000_000n, deps);
  }

  async run(): Promise<void> {
    const { options, network, scheduler, trace } = this.deps;
    const { client } = this;
    if (!options.faults.has("distance") || !client.hasTime(startUs)) return;
    await client.sleep(startUs);
    this.roundTripUs = this.dice.pick(roundTripsUs);
    network.conditions.distanceUs = this.roundTripUs / 2;
    trace.event(`the round trip between members is ${this.roundTripUs / 1_000} ms`);
    while (client.hasTime(0)) {
      await this.keepCalling(true);
      const { leader } = client;
      if (leader === undefined || !client.hasTime(0)) continue;
      trace.event(`${leader.name} transfers its leadership`);
      scheduler.after(0, leader, () => void leader.running?.cluster.handOver());
      await this.keepCalling(false);
    }
  }

  private async keepCalling(isSteady: boolean): Promise<void> {
    const { scheduler, machines } = this.deps;
    const { client } = this;
    // A read waits for the ReadIndex request before its own, for its own, and for the commit of what it must see.
    const readUs = 3 * this.roundTripUs + slackUs;
    // The successor hears that it shall campaign, collects votes, and commits. A follower learns that half a round trip later.
    const electionUs = 3.5 * this.roundTripUs + slackUs;
    for (let leftUs = partUs; leftUs > 0 && client.hasTime(0); leftUs -= callEveryUs) {
      const members = machines.processes().filter(({ running }) => running !== undefined);
      for (const { name, running } of members) this.check(running!.health.canServe, `${name} is not ready`);
      const pauseUs = scheduler.nowUs - this.writtenUs;
      this.check(pauseUs <= electionUs, `no write was answered for ${Math.round(pauseUs / 1_000)} ms`);
      if (members.length > 0) {
        void this.write(this.dice.pick(members));
        if (isSteady && leftUs > readUs) this.read(this.dice.pick(members), readUs);
      }
      await client.sleep(callEveryUs);
    }
  }

  private async write(at: MemberProcess): Promise<void> {
    if (await this.client.put(at, 1)) this.writtenUs = this.deps.scheduler.nowUs;
  }

  private read(at: MemberProcess, boundUs: number): void {
    let isAnswered = false;
    void this.client.read(at).then((isRead) => {
      isAnswered = isRead;
    });
    this.deps.scheduler.after(boundUs, undefined, () =>
      this.check(isAnswered, `a read at ${at.name} had no answer within ${boundUs / 1_000} ms`),
    );
  }

  private check(holds: boolean, text: string): void {
    if (!holds && this.deps.options.faults.size === 1) throw new Violation("availability", text);
  }
}
