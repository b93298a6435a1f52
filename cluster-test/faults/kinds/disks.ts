/** Disks that are slow or full, fail, or lose what was not synced. */
import { Dice } from "../../../test/support/dice.js";
import type { Failure } from "../disks/faulty-disks.js";
import { allMembers, anyMember, type FaultKind, freeMember, type OfMember, whileDown } from "./kind.js";

interface SlowDisk extends OfMember {
  /** Each write to the Raft log takes this much longer. */
  readonly delayMs: number;
}

export const slowDisk: FaultKind<SlowDisk> = {
  name: "slow-disk",
  degrades: true,
  withEtcd: true,
  draw: (dice, field) => ({ ...anyMember(dice, field), delayMs: 5 + dice.below(150) }),
  describe: ({ delayMs }) => `${delayMs} ms`,
  async begin({ member, delayMs }, { cluster, environment }) {
    await environment.slowDisk(cluster.plan(member), delayMs);
    return () => environment.slowDisk(cluster.plan(member), 0);
  },
};

export const fullDisk: FaultKind<OfMember> = {
  name: "full-disk",
  uses: "disks",
  endsMembers: true,
  draw: anyMember,
  begin({ member }, { cluster, environment }) {
    return environment.fillDisk(cluster.plan(member));
  },
};

/** Writes or syncs fail with EIO. The member ends itself then, and what it could not sync is lost in part. */
export const failedWrites: FaultKind<OfMember & Lost & { readonly failure: Failure }> = {
  name: "failed-writes",
  uses: "faultyDisks",
  endsMembers: true,
  draw(dice, field) {
    const hit = freeMember(dice, field);
    return hit && { ...hit, ...drawLost(dice), failure: dice.pick(["writes", "syncs", "both"] as const) };
  },
  describe: ({ failure }) => failure,
  async begin({ member, failure, lost }, field) {
    const { cluster, environment } = field;
    if (environment.faultyDisks === undefined) return undefined;
    const plan = cluster.plan(member);
    await environment.faultyDisks.fail(plan, failure);
    return async () => {
      await whileDown(field, [member], async () => {
        await environment.losePower(plan, new Dice(lost));
        await environment.faultyDisks?.fail(plan, "nothing");
      });
      cluster.restart(member);
    };
  },
};

interface Lost {
  /** Decides what of the unsynced data is lost. */
  readonly lost: number;
}

function drawLost(dice: Dice): Lost {
  return { lost: dice.below(2 ** 31) };
}

export const powerLoss: FaultKind<OfMember & Lost> = {
  name: "power-loss",
  uses: "faultyDisks",
  draw(dice, field) {
    const hit = freeMember(dice, field);
    return hit && { ...hit, ...drawLost(dice) };
  },
  async begin({ member, lost }, field) {
    const { cluster, environment } = field;
    await whileDown(field, [member], () => environment.losePower(cluster.plan(member), new Dice(lost)));
    return () => cluster.restart(member);
  },
};

/** For a standby, which then does a full resync. A member of the primary needs `replace`. */
export const emptyDisk: FaultKind<OfMember> = {
  name: "empty-disk",
  draw: freeMember,
  async begin({ member }, field) {
    const { cluster, environment } = field;
    await whileDown(field, [member], () => environment.loseData(cluster.plan(member)));
    return () => cluster.restart(member);
  },
};

export const powerLossAll: FaultKind<Lost> = {
  name: "power-loss-all",
  uses: "faultyDisks",
  draw: (dice, field) => allMembers(dice, field) && drawLost(dice),
  async begin({ lost }, field) {
    const { cluster, environment } = field;
    const all = Array.from({ length: cluster.count }, (_, at) => at);
    await whileDown(field, all, () =>
      Promise.all(all.map((at) => environment.losePower(cluster.plan(at), Dice.of(lost, `${at}`)))),
    );
    return () => {
      for (const at of all) cluster.restart(at);
    };
  },
};
