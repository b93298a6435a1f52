/**
 * The machines of the store's own members. Members write them down once there is a group:
 *
 *     com.coreos.airlock/quorate/machines/<member id in hex>   the id that the member's machine has in requests
 *     com.coreos.airlock/quorate/member-reboot                 the last member's machine that got a slot
 *
 * Each grant to a member's machine writes the second key, on the condition that it has not changed. So two such grants never
 * count on each other's machine, even in different groups.
 */
import { areLinked, formQuorum, isPaused, type LinkedMember, quorumOf } from "../../../base/quorum.js";
import type { Pair } from "./group.js";
import { airlockPrefix, groupOfKey, parseAirlock } from "./semaphore.js";

export const quorumPrefix = `${airlockPrefix}quorate/`;
export const machinesPrefix = `${quorumPrefix}machines/`;
export const memberRebootKey = `${quorumPrefix}member-reboot`;

/** A member with a vote. Ids are in hex. */
export interface Voter extends LinkedMember<string> {
  readonly name: string;
  /** True if it can be reached now. */
  readonly isUp: boolean;
}

export function machineKey(member: string): string {
  return machinesPrefix + member;
}

/** True if a member runs on the machine `id`. */
export function isMemberMachine(id: string, voters: readonly Voter[], pairs: readonly Pair[]): boolean {
  return voters.some((voter) => machineId(voter, pairs) === id);
}

/**
 * Returns the reason why the machine `id` must not reboot now: too few voters would be left that reach each other. Members on machines that hold a
 * slot count as gone, in whatever group. A cluster that needs this machine in any case, for example a single member, is
 * no reason: then the machine could never reboot.
 */
export function quorumProblem(
  id: string,
  voters: readonly Voter[],
  pairs: readonly Pair[],
): string | undefined {
  const needed = quorumOf(voters.length);
  const others = voters.filter((voter) => machineId(voter, pairs) !== id);
  if (others.length === voters.length || others.length < needed) return undefined;
  const holders = new Set(pairs.flatMap(holdersOf));
  const gone = others.filter(
    (voter) => !voter.isUp || isPaused(voter) || holders.has(machineId(voter, pairs) ?? ""),
  );
  const left = others.filter((voter) => !gone.includes(voter));
  if (formQuorum(left, voters.length)) return undefined;
  const apart = left.filter((one) => left.some((other) => !areLinked(one, other)));
  const cause =
    left.length < needed
      ? `are down or about to reboot: ${namesOf(gone)}`
      : `do not reach each other: ${namesOf(apart)}`;
  return `the store would lose its quorum: this machine runs a member, and others ${cause}`;
}

function namesOf(voters: readonly Voter[]): string {
  return voters.map(({ name, id }) => name || id).join(", ");
}

/** A damaged semaphore must not stop the other groups. */
function holdersOf({ key, value }: Pair): readonly string[] {
  if (groupOfKey(key)?.kind !== "airlock") return [];
  try {
    return parseAirlock(key, value).holders;
  } catch {
    return [];
  }
}

function machineId({ id }: Voter, pairs: readonly Pair[]): string | undefined {
  return pairs.find(({ key }) => key === machineKey(id))?.value;
}
