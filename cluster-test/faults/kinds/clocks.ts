/** Clocks that jump. How fast they run is part of the plan, because that does not change during a run. */
import { anyMember, type FaultKind, type OfMember } from "./kind.js";

const dayMs = 86_400_000;
const hourMs = 3_600_000;

/** The clock of the day jumps, and jumps back at the end. */
export const clockJump: FaultKind<OfMember & { readonly jumpMs: number }> = {
  name: "clock-jump",
  withEtcd: true,
  draw: (dice, field) => ({
    ...anyMember(dice, field),
    jumpMs: Math.round(dice.between(-2 * dayMs, 2 * dayMs)),
  }),
  describe: ({ jumpMs }) => `${(jumpMs / hourMs).toFixed(1)} h`,
  async begin({ member, jumpMs }, { cluster, environment }) {
    await environment.setClock(cluster.plan(member), jumpMs);
    return () => environment.setClock(cluster.plan(member), 0);
  },
};
