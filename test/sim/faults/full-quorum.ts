/**
 * The fault "fullQuorum": other programs fill the disks of two members, one after the other, and then free them. The real headroom
 * judges each disk. Where this is the only fault:
 *
 * - With one full disk, also the leader's, puts continue, and that member does not take them.
 * - With two, a put that was admitted is committed, later ones are refused, and a delete and a compaction are committed.
 * - With free space, each member accepts puts again.
 */
import { RequestField } from "../../../src/core/apply/raft-request.js";
import { Dice } from "../../support/dice.js";
import { isRefusedForSpace } from "../checks/client-checks.js";
import { Violation } from "../checks/violation.js";
import { encodeCompaction, encodeDelete, encodePut } from "../clients/requests.js";
import { type ScriptDeps, ScriptedClient } from "../clients/scripted-client.js";
import type { MemberProcess } from "../machine/member-process.js";

/** For a measurement, its report, and a transfer of leadership. */
const noticeUs = 2_000_000;
const putBytes = 2_000;

export class FullQuorum {
  private readonly dice: Dice;
  private readonly client: ScriptedClient;

  constructor(private readonly deps: ScriptDeps) {
    this.dice = Dice.of(deps.options.seed, "full quorum");
    this.client = new ScriptedClient(0n, deps);
  }

  async run(): Promise<void> {
    const { client, dice } = this;
    const { faults } = this.deps.options;
    while (faults.has("fullQuorum") && faults.size === 1 && client.hasTime(6 * noticeUs)) {
      await client.sleep(2 * noticeUs);
      const all = this.deps.machines.processes();
      for (const at of all) expect(await this.put(at), `${at.name} refuses a put although all have room`);
      const roomy = dice.pick(all)!;
      const [first, second] = client.othersThan(roomy);
      await this.fillMinority(first!, roomy);
      await this.fillMajority(second!, roomy);
      for (const { machine } of all) machine.isFull = false;
    }
  }

  private async fillMinority(full: MemberProcess, roomy: MemberProcess): Promise<void> {
    this.fill(full);
    await this.client.sleep(noticeUs);
    const { mvcc } = full.running!.core.state;
    const { revision } = mvcc;
    for (let count = 0; count < 5; count++) expect(await this.put(roomy), "one full disk stops puts");
    expect(mvcc.revision === revision, `${full.name} takes puts on a full disk`);
  }

  private async fillMajority(full: MemberProcess, roomy: MemberProcess): Promise<void> {
    const { client, dice } = this;
    const { scheduler } = this.deps;
    this.fill(full);
    for (const untilUs = scheduler.nowUs + noticeUs; await this.put(roomy);) {
      expect(scheduler.nowUs < untilUs, `${roomy.name} admits puts although no quorum has room`);
      await client.sleep(dice.exponential(10_000));
    }
    const at = dice.pick([full, roomy])!;
    expect(await client.write(at, RequestField.DeleteRange, encodeDelete("s", "")), "a delete fails");
    const compaction = encodeCompaction(at.running!.core.state.mvcc.revision);
    expect(await client.write(at, RequestField.Compaction, compaction), "a compaction fails");
  }

  private fill({ machine }: MemberProcess): void {
    this.deps.trace.event(`another program fills the disk of ${machine.name}`);
    machine.isFull = true;
  }

  /** False if it is refused. */
  private async put(at: MemberProcess): Promise<boolean> {
    const body = encodePut("s", new Uint8Array(putBytes), { prevKv: false, lease: 0n });
    const isCommitted = await this.client.call(at, async ({ requests }, caller) => {
      try {
        await requests.propose(RequestField.Put, body, caller);
        return true;
      } catch (error) {
        if (isRefusedForSpace(error)) return false;
        throw error;
      }
    });
    expect(isCommitted !== undefined, `a put that ${at.name} has admitted is not committed`);
    return isCommitted === true;
  }
}

function expect(holds: boolean, otherwise: string): void {
  if (!holds) throw new Violation("quorum has room", otherwise);
}
