/**
 * The fault "badLink": the link between the leader and a follower is first congested, and then broken. Where this is the only fault:
 *
 * - While all packets queue, a short loss on that link starts no relay.
 * - Once it is broken, no member agrees to remove the relay.
 */
import { Dice } from "../../support/dice.js";
import { Violation } from "../checks/violation.js";
import { type ScriptDeps, ScriptedClient } from "../clients/scripted-client.js";
import type { MemberProcess } from "../machine/member-process.js";

/** The cluster has a leader by then. */
const restUs = 4_000_000;
const queueUs = 100_000;
/** Until TCP has repeated a packet behind that queue. */
const lossUs = 5 * queueUs;
const stepUs = 1_000_000;

export class BadLink {
  private readonly dice: Dice;
  private readonly client: ScriptedClient;

  constructor(private readonly deps: ScriptDeps) {
    this.dice = Dice.of(deps.options.seed, "bad link");
    this.client = new ScriptedClient(0n, deps);
  }

  async run(): Promise<void> {
    const { client, dice } = this;
    const { faults } = this.deps.options;
    while (faults.has("badLink") && faults.size === 1 && client.hasTime(restUs + 5 * stepUs)) {
      await client.sleep(restUs);
      const { leader } = client;
      if (leader === undefined) continue;
      const [follower, relay] = client.othersThan(leader) as [MemberProcess, MemberProcess];
      // After each relapse, the return to the direct link takes longer.
      if (isRelayed(leader, follower) || isRelayed(follower, leader)) continue;
      await this.congest(leader, follower);
      const heal = this.cut(leader, follower);
      await client.sleep(2 * stepUs);
      const asked = dice.pick([leader, follower, relay]);
      if (await client.remove(asked, relay))
        throw new Violation("quorum kept", `${asked.name} has removed the relay ${relay.name}`);
      heal();
    }
  }

  private async congest(leader: MemberProcess, follower: MemberProcess): Promise<void> {
    const { network } = this.deps;
    network.queueUs = queueUs;
    const heal = this.cut(leader, follower);
    await this.client.sleep(lossUs);
    heal();
    await this.client.sleep(stepUs);
    network.queueUs = 0;
    if (isRelayed(leader, follower))
      throw new Violation("busy link", `${leader.name} takes its link to ${follower.name} for broken`);
    await this.client.sleep(stepUs);
  }

  /** Returns the function that heals the link. */
  private cut({ machine: one }: MemberProcess, { machine: other }: MemberProcess): () => void {
    const { network } = this.deps;
    network.block(one.id, other.id);
    network.block(other.id, one.id);
    return () => network.heal();
  }
}

function isRelayed(from: MemberProcess, to: MemberProcess): boolean {
  return from.running!.peers.about(to.machine.id).relay !== undefined;
}
