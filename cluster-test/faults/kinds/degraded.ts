/** Members that still accept connections, but cannot serve in time. */
import type { Dice } from "../../../test/support/dice.js";
import { type Heal, intermittently, type Rhythm, routesOf, starve } from "../degradations.js";
import { anyMember, type FaultKind, type Field, freeMember, type OfMember } from "./kind.js";

interface Degraded extends OfMember {
  /** Undefined: the fault lasts without a break. */
  readonly rhythm?: Rhythm;
}

function drawRhythm(dice: Dice): Pick<Degraded, "rhythm"> {
  if (dice.chance(0.7)) return {};
  return { rhythm: { onMs: 300 + dice.below(1_200), offMs: 1_000 + dice.below(2_000) } };
}

function degrading(
  name: string,
  drawMember: typeof freeMember,
  begin: (member: number, field: Field) => Promise<Heal> | Heal,
): FaultKind<Degraded> {
  return {
    name,
    degrades: true,
    withEtcd: true,
    draw(dice, field) {
      const hit = drawMember(dice, field);
      return hit && { ...hit, ...drawRhythm(dice) };
    },
    describe: ({ rhythm }) => (rhythm ? `for ${rhythm.onMs} ms with breaks of ${rhythm.offMs} ms` : ""),
    begin: async ({ member, rhythm }, field) =>
      rhythm ? intermittently(() => begin(member, field), rhythm) : begin(member, field),
  };
}

/** No sync returns. A power failure meanwhile shows whether the member has relied on one. No effect on a member of etcd. */
export const stalledDisk: FaultKind<Degraded> = {
  ...degrading("stalled-disk", anyMember, async (member, { cluster, environment }) => {
    await environment.faultyDisks?.stall(cluster.plan(member), true);
    return () => environment.faultyDisks?.stall(cluster.plan(member), false);
  }),
  uses: "faultyDisks",
};

/** Needs a free member, because it would end the pause of another fault. */
export const starved = degrading("starved", freeMember, (member, { cluster }) => starve(cluster, member));

/** From all peers, but not from clients. */
export const cutOff = degrading("cut-off", anyMember, (member, { cluster, environment }) =>
  environment.links.cut(routesOf(cluster, member)),
);
