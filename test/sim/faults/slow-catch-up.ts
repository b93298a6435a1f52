/**
 * The fault "catchUp": two followers are in trouble at once, as in a hasty rolling restart. One catches up over a slow link, the other
 * stops, and a put arrives. The leader hears a quorum all the time, but commits nothing for longer than a lease lives.
 * In other episodes the followers are up to date, and a burst of puts meets slow links: to both, or to the only one that runs.
 *
 * Where it is the only fault, a client at the leader checks that:
 * - it keeps its lease, although it sends each keep-alive only after the one before has ended;
 * - its reads and keep-alives are answered in time, unless the put came so soon that the stopped follower may have committed it.
 */
import type { LeaseId } from "../../../src/base/brand.js";
import { Dice } from "../../support/dice.js";
import { answerBoundUs } from "../checks/availability-checks.js";
import { Violation } from "../checks/violation.js";
import { type ScriptDeps, ScriptedClient } from "../clients/scripted-client.js";
import type { MemberProcess } from "../machine/member-process.js";
import { heartbeatMs } from "../machine/process.js";

/** The cluster has a leader by then, or has recovered from the last episode. */
const restUs = 3_500_000;
const episodeUsMax = 11_000_000;
/** The backlog of 40 KB takes longer than an episode. */
const slowBytesPerSecond = 3_000;
const backlog = { puts: 10, bytes: 4_000 };
/** By then the leader has missed a response to its heartbeats. */
const noticedUs = 2.5 * heartbeatMs * 1_000;
const callEveryUs = 300_000;

export class SlowCatchUp {
  private readonly dice: Dice;
  private readonly client: ScriptedClient;
  private readonly checks: boolean;

  constructor(private readonly deps: ScriptDeps) {
    this.dice = Dice.of(deps.options.seed, "slow catch-up");
    this.client = new ScriptedClient(8_000_000n, deps);
    this.checks = deps.options.faults.size === 1;
  }

  async run(): Promise<void> {
    const { client } = this;
    while (this.deps.options.faults.has("catchUp") && client.hasTime(restUs + episodeUsMax)) {
      await client.sleep(restUs);
      const { leader } = client;
      if (leader !== undefined) await (this.dice.chance(0.3) ? this.burst(leader) : this.episode(leader));
    }
  }

  private async burst(leader: MemberProcess): Promise<void> {
    const { scheduler, machines, network, trace } = this.deps;
    const { client, dice } = this;
    const followers = client.othersThan(leader);
    if (followers.length !== 2) return;
    const endUs = scheduler.nowUs + episodeUsMax / 2;
    const lease = await client.grant(leader, dice.pick([2, 3, 5]));
    if (lease === undefined || !client.hasTime(episodeUsMax / 2)) return;
    const place = machines.places.get(dice.pick(followers).machine.id)!;
    if (dice.chance(0.5) && client.othersThan(leader).length === 2) {
      machines.crash(place, { power: false, why: "before a burst of puts" });
      machines.startAfter(Math.max(0, endUs - scheduler.nowUs), place);
      await client.sleep(noticedUs);
    }
    trace.event(`the links from ${leader.name} are slow`);
    for (const { machine } of followers) network.slowLinks.limit(machine.id, slowBytesPerSecond, endUs);
    void client.put(leader, backlog.puts * backlog.bytes);
    await this.keepCalling(leader, lease, { untilUs: endUs + 1_000_000, isPrompt: true });
  }

  private async episode(leader: MemberProcess): Promise<void> {
    const { scheduler, machines, network, trace } = this.deps;
    const { client, dice } = this;
    const followers = client.othersThan(leader);
    if (followers.length !== 2) return;
    const [slow, stopping] = dice.chance(0.5) ? followers : followers.reverse();
    const endUs = scheduler.nowUs + dice.between(0.7, 1) * episodeUsMax;
    trace.event(`the link to ${slow!.name} is slow`);
    network.slowLinks.limit(slow!.machine.id, slowBytesPerSecond, endUs);
    for (let count = 0; count < backlog.puts; count++) await client.put(leader, backlog.bytes);
    const lease = await client.grant(leader, dice.pick([2, 3, 5]));
    if (lease === undefined || !client.hasTime(endUs - scheduler.nowUs)) return;
    const isNoticed = dice.chance(0.5);
    const calls = this.keepCalling(leader, lease, { untilUs: endUs + 1_000_000, isPrompt: isNoticed });

    await client.sleep(dice.between(500_000, 1_000_000));
    const place = machines.places.get(stopping!.machine.id)!;
    machines.crash(place, { power: dice.chance(0.5), why: "while the other follower catches up" });
    machines.startAfter(Math.max(0, endUs - scheduler.nowUs), place);
    if (isNoticed) await client.sleep(noticedUs);
    void client.put(leader, 10);
    await calls;
  }

  private async keepCalling(
    leader: MemberProcess,
    lease: LeaseId,
    { untilUs, isPrompt }: { readonly untilUs: number; readonly isPrompt: boolean },
  ): Promise<void> {
    const { client, checks } = this;
    while (this.deps.scheduler.nowUs < untilUs) {
      const renewal = client.renew(leader, lease);
      if (checks && isPrompt) {
        this.expectInTime("a read", client.read(leader));
        this.expectInTime("a keep-alive", renewal.then(Boolean));
      }
      if ((await renewal) === "gone" && checks)
        throw new Violation("lease held", `lease ${lease} has expired while its client kept it alive`);
      await client.sleep(callEveryUs);
    }
  }

  private expectInTime(text: string, answer: Promise<boolean>): void {
    void Promise.race([answer, this.client.sleep(answerBoundUs)]).then((isAnswered) => {
      if (isAnswered !== true)
        throw new Violation("availability", `${text} waits for a write that no follower can have committed`);
    });
  }
}
