/**
 * The fault "firewall": a firewall rejects the leader's peer connections, so the others take it for dead and elect early. Its clients
 * still reach it. In each episode, a client acts in the short moments in which another member knows more than the leader:
 *
 * - It gets a lease from a follower, and lists the leases at the leader at once. Where this is the only fault, the lease must be listed.
 * - It revokes the lease at the next leader while it keeps it alive at the old one. LeaseChecks judges the answers.
 * - In every second episode, the members are far enough apart for the renewal window. The client keeps the lease alive at the old leader
 *   for as long as that one answers, and renews it once at the next leader. That one must count at least the promised time.
 */
import type { LeaseId } from "../../../src/base/brand.js";
import { Dice } from "../../support/dice.js";
import { ttlSecondsMax } from "../checks/lease-checks.js";
import { Violation } from "../checks/violation.js";
import { type ScriptDeps, ScriptedClient } from "../clients/scripted-client.js";
import type { MemberProcess } from "../machine/member-process.js";
import { electionTimeoutMs } from "../machine/process.js";

/** The cluster has a leader by then, or has recovered from the last episode. */
const restUs = 3_500_000;
const cutUs = 400_000;
/** A leader without a quorum has stepped down by then. */
const distantCutUs = 2_000 * electionTimeoutMs;
/** Each way: just enough for `isDistant`. The shorter it is, the earlier the next leader begins to count. */
const distanceUs = 41_000;
/** Many times within the window in which a leader renews without a quorum round. */
const callEveryUs = 5_000;

export class Firewall {
  private readonly dice: Dice;
  private readonly client: ScriptedClient;

  constructor(private readonly deps: ScriptDeps) {
    this.dice = Dice.of(deps.options.seed, "firewall");
    this.client = new ScriptedClient(7_000_000n, deps);
  }

  async run(): Promise<void> {
    const { client } = this;
    if (!this.deps.options.faults.has("firewall")) return;
    for (let episode = 0; client.hasTime(restUs + 2 * cutUs); episode++) {
      await client.sleep(restUs);
      const { leader } = client;
      const lease = leader && (await this.grantAndList(leader));
      if (leader === undefined || lease === undefined) continue;
      if (episode % 2 === 1) await this.cutOffAtDistance(leader, lease);
      else await this.cutOff(leader, lease, cutUs, (next) => client.revoke(next, lease));
    }
  }

  private async cutOffAtDistance(leader: MemberProcess, lease: LeaseId): Promise<void> {
    const { conditions } = this.deps.network;
    conditions.distanceUs ||= distanceUs;
    await this.cutOff(leader, lease, distantCutUs, (next) => this.client.renew(next, lease));
    if (conditions.distanceUs === distanceUs) conditions.distanceUs = 0;
    if (this.deps.options.faults.size === 1) this.checkDeadline(lease);
  }

  /** The expiry itself takes two round trips, which would hide a deadline that is a little too early. */
  private checkDeadline(id: LeaseId): void {
    const { leases, scheduler } = this.deps;
    const table = this.client.leader?.running?.core.state.leases;
    const lease = table?.find(id);
    const leftMs = lease && table?.countdowns.remainingMs(lease);
    const promisedMs = (leases.promisedUntilUs(id) - scheduler.nowUs) / 1_000;
    if (leftMs !== undefined && leftMs < promisedMs)
      throw new Violation(
        "lease ended early",
        `lease ${id} has ${leftMs} ms left, but ${promisedMs} ms were promised`,
      );
  }

  private async grantAndList(leader: MemberProcess): Promise<LeaseId | undefined> {
    const { client } = this;
    const lease = await client.grant(this.dice.pick(client.othersThan(leader)) ?? leader, ttlSecondsMax);
    if (lease === undefined) return undefined;
    const listed = await client.list(leader);
    if (this.deps.options.faults.size === 1 && listed?.includes(lease) !== true)
      throw new Violation(
        "lease listed",
        `leader ${leader.name} does not list lease ${lease} after its grant`,
      );
    return lease;
  }

  private async cutOff(
    leader: MemberProcess,
    lease: LeaseId,
    forUs: number,
    atNext: (next: MemberProcess) => Promise<unknown>,
  ): Promise<void> {
    const { scheduler, machines, network, trace } = this.deps;
    const { client } = this;
    const { id } = leader.machine;
    if (!client.hasTime(cutUs + forUs)) return;
    await this.keepAlive(leader, lease, this.dice.between(0.25, 0.75) * cutUs, () => {});
    trace.event(`a firewall rejects the peers of ${leader.name}`);
    for (const other of machines.places.keys()) {
      network.block(id, other);
      network.block(other, id);
      scheduler.after(forUs, undefined, () => {
        network.unblock(id, other);
        network.unblock(other, id);
      });
    }
    network.closePort(id, machines.processes());
    let hasActed = false;
    await this.keepAlive(leader, lease, forUs, () => {
      const next = client.leader;
      if (hasActed || next === undefined || next === leader) return;
      hasActed = true;
      void atNext(next);
    });
  }

  private async keepAlive(at: MemberProcess, id: LeaseId, forUs: number, also: () => void): Promise<void> {
    for (let passedUs = 0; passedUs < forUs; passedUs += callEveryUs) {
      void this.client.renew(at, id);
      also();
      await this.client.sleep(callEveryUs);
    }
  }
}
