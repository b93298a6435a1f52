/** A self-managed member loses its volume, and starts again with the same flags. The cluster rebuilds it without an operator. */

import type { ProcessCluster } from "../../../test/support/processes/process-cluster.js";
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
    const member = await findLeader(field.cluster);
    return member === undefined ? undefined : wipeMember({ member, isBrief }, field);
  },
};

async function wipeMember({ member, isBrief }: OfMember & Wipe, field: Field): Promise<Undo | undefined> {
  const { cluster, environment } = field;
  await whileDown(field, [member], () => environment.loseData(cluster.plan(member)));
  if (!isBrief) return () => cluster.restart(member);
  cluster.restart(member);
  return undefined;
}

/**
 * Call it before a bout, and its result after the recovery. That throws unless there is one new member ID for each lost disk.
 * A self-managed member does not exit on damaged data, so its rebuild would otherwise hide the damage.
 */
export async function expectRebuilds({ cluster, environment }: Field): Promise<() => Promise<void>> {
  const { lostDisks } = environment;
  const known = new Set((await membersOf(cluster)).map(({ ID }) => ID));
  return async () => {
    const rebuilt = (await membersOf(cluster)).filter(({ ID }) => !known.has(ID)).map(({ name }) => name);
    const lost = environment.lostDisks - lostDisks;
    if (rebuilt.length === lost) return;
    const errors = cluster.errorLines().join("\n");
    throw new Error(
      `${lost} disks were lost, but ${rebuilt.length} members are new (${rebuilt}):\n${errors}`,
    );
  };
}

async function membersOf(cluster: ProcessCluster) {
  await using client = cluster.connect();
  return (await untilAnswered(() => client.cluster.memberList())).members;
}
