/**
 * The machines of the store's own members. Members write them down once there is a group:
 *
 *     com.coreos.airlock/quorate/machines/<member id in hex>   the id that the member's machine has in requests
 *     com.coreos.airlock/quorate/member-reboot                 the last machine with a member or a service that got a slot
 *
 * Each grant to such a machine writes the second key, on the condition that it has not changed. So two such grants never
 * count on each other's machine, even in different groups.
 *
 * A member without a record may run on any machine: it runs etcd, has no machine id, or could not write yet. A slot is granted only if
 * the quorum holds wherever such members run.
 */
import { areLinked, formQuorum, isPaused, type LinkedMember, quorumOf } from "../../base/quorum.js";
import { airlockPrefix, allHolders, type Pair, RebootDataError } from "./semaphore.js";

export const quorumPrefix = `${airlockPrefix}quorate/`;
export const machinesPrefix = `${quorumPrefix}machines/`;
export const lastGrantKey = `${quorumPrefix}member-reboot`;

/** A member with a vote. Ids are in hex. */
export interface Voter extends LinkedMember<string> {
  readonly name: string;
  /** True if it can be reached now. */
  readonly isUp: boolean;
}

export function machineKey(member: string): string {
  return machinesPrefix + member;
}

export interface QuorumRefusal {
  /** "unknown": the reboot may be harmless, but that depends on members whose machines have no record. */
  readonly reason: "quorum" | "unknown";
  readonly text: string;
}

/** False if it is certain that no voter runs on the machine `id`. */
export function mayRunMember(id: string, voters: readonly Voter[], pairs: readonly Pair[]): boolean {
  return voters.some((voter) => machineId(voter, pairs) === undefined || runsOn(voter, id, pairs));
}

/**
 * Returns the reason why the machine `id` must not reboot now: too few voters would be left that reach each other. Members on machines that hold a
 * slot count as gone, in whatever group. `expired`: the holders that lose their slots if `id` gets one.
 */
export function quorumRefusal(
  id: string,
  voters: readonly Voter[],
  pairs: readonly Pair[],
  expired: readonly string[],
): QuorumRefusal | undefined {
  if (!mayRunMember(id, voters, pairs)) return undefined;
  let holders: readonly string[];
  try {
    holders = allHolders(pairs);
  } catch (error) {
    if (!(error instanceof RebootDataError)) throw error;
    return { reason: "quorum", text: `${inDoubt} it is not known which machines reboot: ${error.message}` };
  }
  const here = voters.filter((voter) => runsOn(voter, id, pairs));
  const gone = voters.filter(
    (voter) => !voter.isUp || isPaused(voter) || holders.some((holder) => runsOn(voter, holder, pairs)),
  );
  const cause = lossOfQuorum(voters, here, gone);
  if (cause !== undefined) {
    const text = `the store would lose its quorum: this machine runs a member, and others ${cause}`;
    return { reason: "quorum", text };
  }
  const unknown = voters.filter((voter) => machineId(voter, pairs) === undefined && !here.includes(voter));
  const othersReboot = holders.some((holder) => holder !== id && !expired.includes(holder));
  const mayBeGone = othersReboot ? [...gone, ...unknown] : gone;
  if (!subsetsOf(unknown).some((alsoHere) => lossOfQuorum(voters, [...here, ...alsoHere], mayBeGone)))
    return undefined;
  const unreached = gone.length === 0 ? "" : ` (down or not reached: ${namesOf(gone)})`;
  const state = othersReboot ? "other machines reboot" : `it has no member to spare${unreached}`;
  const advice = "see docs/reference/reboots.md#quorum-protection";
  const text = `${inDoubt} ${state}, and these members have not recorded their machines: ${namesOf(unknown)} (${advice})`;
  return { reason: "unknown", text };
}

const inDoubt = "the store might lose its quorum, because";

/**
 * Says what is wrong with the other voters if those of `here` cannot stop. A cluster that needs them in any case, for example a single
 * member, is no reason: then their machine could never reboot.
 */
function lossOfQuorum(
  voters: readonly Voter[],
  here: readonly Voter[],
  gone: readonly Voter[],
): string | undefined {
  const needed = quorumOf(voters.length);
  const others = voters.filter((voter) => !here.includes(voter));
  if (here.length === 0 || others.length < needed) return undefined;
  const left = others.filter((voter) => !gone.includes(voter));
  if (formQuorum(left, voters.length)) return undefined;
  return left.length < needed
    ? `are down or about to reboot: ${namesOf(others.filter((voter) => gone.includes(voter)))}`
    : `do not reach each other: ${namesOf(left.filter((one) => left.some((other) => !areLinked(one, other))))}`;
}

function* subsetsOf([first, ...rest]: readonly Voter[]): Generator<readonly Voter[]> {
  if (first === undefined) yield [];
  else for (const subset of subsetsOf(rest)) yield* [subset, [first, ...subset]];
}

function namesOf(voters: readonly Voter[]): string {
  return voters.map(({ name, id }) => name || id).join(", ");
}

/** A person who takes a slot for a member's machine knows the member's name, and hardly the machine's id. */
function runsOn(voter: Voter, machine: string, pairs: readonly Pair[]): boolean {
  return voter.name === machine || machineId(voter, pairs) === machine;
}

export function machineId({ id }: Pick<Voter, "id">, pairs: readonly Pair[]): string | undefined {
  return pairs.find(({ key }) => key === machineKey(id))?.value;
}
