/** A self-managed member loses its volume, and starts again with the same flags. The cluster rebuilds it without an operator. */
import type { Victims } from "../../cluster/victims.js";
import { untilAnswered } from "../../workloads/chapters.js";
import {
  allMembers,
  type FaultKind,
  type Field,
  findLeader,
  freeMember,
  losingDisk,
  type OfMember,
  type Undo,
  whileDown,
} from "./kind.js";

interface Wipe {
  /** It starts at once, so that the other faults hit its rebuild. Otherwise it starts at the end of this fault. */
  readonly isBrief: boolean;
}

export const wipe: FaultKind<OfMember & Wipe> = {
  name: "wipe",
  needs: "selfManaged",
  draw(dice, field) {
    const hit = losingDisk(freeMember)(dice, field);
    return hit && { ...hit, isBrief: dice.chance(0.5) };
  },
  begin: wipeMember,
};

export const wipeLeader: FaultKind<Wipe> = {
  name: "wipe-leader",
  needs: "selfManaged",
  draw: (dice, field) => losingDisk(allMembers)(dice, field) && { isBrief: dice.chance(0.5) },
  async begin({ isBrief }, field) {
    const member = await findLeader(field.victims);
    return member === undefined ? undefined : wipeMember({ member, isBrief }, field);
  },
};

async function wipeMember({ member, isBrief }: OfMember & Wipe, field: Field): Promise<Undo | undefined> {
  const { victims, ground } = field;
  await whileDown(field, [member], () => ground.loseData(victims.member(member)));
  if (!isBrief) return () => victims.restart(member);
  victims.restart(member);
  return undefined;
}

/**
 * Call it before a bout, and its result after the recovery. That throws unless there is one new member ID for each lost disk.
 * A self-managed member does not exit on damaged data, so its rebuild would otherwise hide the damage.
 */
export async function expectRebuilds({ victims, ground }: Field): Promise<() => Promise<void>> {
  const { lostDisks } = ground;
  const known = new Set((await membersOf(victims)).map(({ ID }) => ID));
  return async () => {
    const rebuilt = (await membersOf(victims)).filter(({ ID }) => !known.has(ID)).map(({ name }) => name);
    const lost = ground.lostDisks - lostDisks;
    if (rebuilt.length === lost) return;
    const errors = victims.errorLines().join("\n");
    throw new Error(
      `${lost} disks were lost, but ${rebuilt.length} members are new (${rebuilt}):\n${errors}`,
    );
  };
}

async function membersOf(victims: Victims) {
  await using client = victims.connect();
  return (await untilAnswered(() => client.cluster.memberList())).members;
}
