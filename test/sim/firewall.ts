/**
 * The fault "firewall": a firewall rejects the leader's peer connections, so the others take it for dead and elect early. Its clients
 * still reach it. In each episode, a client acts in the short moments in which another member knows more than the leader:
 *
 * - It gets a lease from a follower, and lists the leases at the leader at once. Where this is the only fault, the lease must be listed.
 * - It revokes the lease at the next leader while it keeps it alive at the old one. LeaseChecks judges the answers.
 */
import type { LeaseId } from "../../src/base/brand.js";
import { Dice } from "./dice.js";
import { ttlSecondsMax } from "./lease-checks.js";
import type { MemberProcess } from "./member-process.js";
import { type ScriptDeps, ScriptedClient } from "./scripted-client.js";
import { Violation } from "./violation.js";

/** The cluster has a leader by then, or has recovered from the last episode. */
const restUs = 3_500_000;
const cutUs = 400_000;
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
    while (this.deps.options.faults.has("firewall") && client.hasTime(restUs + 2 * cutUs)) {
      await client.sleep(restUs);
      const { leader } = client;
      const lease = leader && (await this.grantAndList(leader));
      if (lease !== undefined && client.hasTime(2 * cutUs)) await this.cutOff(leader!, lease);
    }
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

  private async cutOff(leader: MemberProcess, lease: LeaseId): Promise<void> {
    const { scheduler, machines, network, trace } = this.deps;
    const { client } = this;
    const { id } = leader.machine;
    await this.keepAlive(leader, lease, this.dice.between(0.25, 0.75) * cutUs, () => {});
    trace.event(`a firewall rejects the peers of ${leader.name}`);
    for (const other of machines.places.keys()) {
      network.block(id, other);
      network.block(other, id);
      scheduler.after(cutUs, undefined, () => {
        network.unblock(id, other);
        network.unblock(other, id);
      });
    }
    network.closePort(id, machines.processes());
    let isRevoked = false;
    await this.keepAlive(leader, lease, cutUs, () => {
      const next = client.leader;
      if (isRevoked || next === undefined || next === leader) return;
      isRevoked = true;
      void client.revoke(next, lease);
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
