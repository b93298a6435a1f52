/** Finds broken links, from this program to a member or between members. Each member reports the reason, as far as it knows it. */

import { faultTolerance, lagsOnFullDisk, quorumOf } from "../base/quorum.js";
import { memberArgument, shell } from "../base/text/printed-text.js";
import { renewalAdvice } from "./certificate-problems.js";
import { type MemberView, type Problem, shownName } from "./cluster-view.js";
import { isApart } from "./trouble-problems.js";

interface FaultTolerance {
  readonly voters: number;
  /** The number of voters that the cluster cannot count on. */
  readonly lost: number;
  /** How many more may fail, whichever they are; below 0, writes wait. */
  readonly spare: number;
}

export function toleranceOf(members: readonly MemberView[]): FaultTolerance {
  const cutOff = cutOffMembers(members);
  const voters = members.filter(({ isLearner }) => !isLearner);
  const running = voters
    .filter(
      (member) => !isLost(member, members) && !cutOff.includes(member) && !lagsOnFullDisk(member.status),
    )
    .map(({ id, brokenLinks }) => ({ id, brokenLinks: [...(brokenLinks?.keys() ?? [])] }));
  // A learner may relay between voters that are no quorum by themselves.
  const isWorking = running.length >= quorumOf(voters.length) && hasLeader(members);
  const spare = Math.max(faultTolerance(running, voters.length), isWorking ? 0 : -1);
  return { voters: voters.length, lost: voters.length - running.length, spare };
}

export function isSilent({ status, isAwaited }: MemberView): boolean {
  return status === undefined && isAwaited !== true;
}

/** True for a member that is being rebuilt, and that the cluster reaches. It has no client URL, no leader and no data for most of that time. */
export function isCatchingUp(member: MemberView, members: readonly MemberView[]): boolean {
  const leader = members.find(({ status }) => status?.isLeader);
  return member.joining?.isRebuilt === true && (reaches(leader, member.id) ?? !isLost(member, members));
}

/** True if `from` reaches the member `id`, directly or through a relay. Undefined if it does not report its links. */
function reaches(from: MemberView | undefined, id: string): boolean | undefined {
  return from?.brokenLinks && (!from.brokenLinks.has(id) || Boolean(from.brokenLinks.get(id)?.relay));
}

/** The members that answer here and report a working connection to `member`. Members of etcd report none. */
function connectedTo(member: MemberView, members: readonly MemberView[]): readonly MemberView[] {
  return members.filter((other) => other.status !== undefined && reaches(other, member.id));
}

/** True if a member answers neither here nor, as far as is known, the cluster. The leader's view counts most. */
function isLost(member: MemberView, members: readonly MemberView[]): boolean {
  if (!isSilent(member)) return false;
  const leader = members.find(({ status }) => status?.isLeader);
  return !(reaches(leader, member.id) ?? connectedTo(member, members).length > 0);
}

/**
 * True if a leader is known to work, which need not answer here. A voter forgets a silent leader after an election timeout. A learner never
 * does, so its word counts only while it is connected to a majority of the voters.
 */
export function hasLeader(members: readonly MemberView[]): boolean {
  const voters = members.filter(({ isLearner }) => !isLearner);
  return members.some((member) => {
    const { status, isLearner } = member;
    if (status?.hasLeader !== true) return false;
    return !isLearner || voters.filter(({ id }) => reaches(member, id)).length > voters.length / 2;
  });
}

/** True if a quorum of the voters answers here with its data, and not all of them are known to reach each other. */
export function hasDividedQuorum(members: readonly MemberView[]): boolean {
  const voters = members.filter(({ isLearner }) => !isLearner);
  const running = voters.filter(({ status }) => status !== undefined && !isApart(status));
  const isDivided = running.some((one) => running.some((other) => other !== one && !reaches(one, other.id)));
  return isDivided && running.length >= quorumOf(voters.length);
}

/** `waiting`: those whose process runs, but not as a member. */
export function noLeaderProblem(members: readonly MemberView[], waiting: readonly MemberView[]): Problem {
  const unknown = members.filter((member) => isLost(member, members) && !isKnownToRun(member, members));
  const problem = {
    code: "no_leader",
    members: unknown.map(shownName),
    text: "No leader answers: writes wait",
  } as const;
  if (unknown.length === 0)
    return { ...problem, advice: "A majority must reach each other. An election takes some seconds" };
  if (unknown.every((member) => waiting.includes(member)))
    return { ...problem, advice: "A majority must run with its data. A process that waits does not count" };
  const answering = members.filter(({ status }) => status !== undefined).map(shownName);
  const otherwise =
    answering.length === 0 ? "" : `. If they run, ${answering.join(" and ")} cannot reach them`;
  return {
    ...problem,
    advice: `Start the members that are down. A majority must run with its data${otherwise}`,
  };
}

function isKnownToRun(
  { id, isStranger, showsExpiredCertificate }: MemberView,
  members: readonly MemberView[],
): boolean {
  if (isStranger || showsExpiredCertificate) return true;
  const links = members.flatMap(({ brokenLinks }) => brokenLinks?.get(id) ?? []);
  return links.some(({ isRefusal, isTlsFailure }) => isRefusal || isTlsFailure);
}

/** The members that answer while the leader does not reach them. What is written there waits. */
function cutOffMembers(members: readonly MemberView[]): readonly MemberView[] {
  const leader = members.find(({ status }) => status?.isLeader);
  if (leader === undefined) return [];
  return members.filter(
    ({ id, status }) =>
      status !== undefined && !status.isLeader && (!status.hasLeader || reaches(leader, id) === false),
  );
}

export function linkProblems(members: readonly MemberView[]): readonly Problem[] {
  const leader = members.find(({ status }) => status?.isLeader);
  const cutOff = cutOffMembers(members);
  const others = members.filter((member) => member.status !== undefined && !cutOff.includes(member));
  const pairs = others.flatMap((one, at) => others.slice(at + 1).map((other) => [one, other] as const));
  return [
    ...cutOff
      // They know more about it.
      .filter((member) => !isApart(member.status!) && !isCatchingUp(member, members))
      .map(
        (member): Problem => ({
          code: failsForTls(member, leader!) ? "peer_tls_failing" : "member_cut_off",
          members: [shownName(member)],
          text: `${shownName(member)} does not reach the leader: its writes wait`,
          advice: reasonsOf(member, leader!),
          page: "members",
        }),
      ),
    ...pairs
      .filter(([one, other]) => one.brokenLinks?.has(other.id) || other.brokenLinks?.has(one.id))
      .map(
        ([one, other]): Problem => ({
          code: failsForTls(one, other) ? "peer_tls_failing" : "link_broken",
          members: [shownName(one), shownName(other)],
          text: `${shownName(one)} and ${shownName(other)} do not reach each other`,
          advice: `${consequenceOf(one, other, members)}. ${reasonsOf(one, other)}`,
          page: "members",
        }),
      ),
  ];
}

/** A member that does not answer here. The others may know more. */
export function silentProblem(member: MemberView, members: readonly MemberView[]): Problem {
  const about = { members: [shownName(member)], page: "members" } as const;
  const refusing = members.find(({ brokenLinks }) => brokenLinks?.get(member.id)?.isRefusal);
  const repair =
    hasLeader(members) && member.name !== ""
      ? shell`. If it was restored alone, rebuild it: quorate member repair ${memberArgument(member.name, BigInt(member.id))}`
      : "";
  if (member.isStranger || refusing !== undefined)
    return {
      code: "data_foreign",
      ...about,
      text: `${shownName(member)} runs, but does not belong to this cluster`,
      advice: `Look at its --data-dir${repair}${refusing ? `. ${reasonsOf(refusing, member)}` : ""}`,
    };
  if (member.showsExpiredCertificate)
    return {
      code: "certificate_rejected",
      ...about,
      text: `${shownName(member)} runs, but its certificate for clients has expired or is not yet valid`,
      advice: renewalAdvice,
    };
  // It publishes its name and its client URLs once it has the data, so nobody can ask it yet.
  if (member.name === "" && !isLost(member, members))
    return {
      code: "member_joining",
      ...about,
      text: `The new member ${shownName(member)} runs, but has not caught up yet`,
      advice: "If that lasts, look at its log and its free disk space",
    };
  const tried = member.urls.length > 0 ? `. Tried: ${member.urls.join(", ")}` : "";
  if (!isLost(member, members))
    return {
      code: "member_unreachable",
      ...about,
      text: `${shownName(member)} does not answer here, but the cluster reaches it`,
      advice: `It is connected to ${connectedTo(member, members).map(shownName).join(" and ")}. Check the network path from here to its client port${tried}`,
    };
  const reasons = members.flatMap((other) => reasonFrom(other, member) ?? []).join(". ");
  if (isKnownToRun(member, members))
    return {
      code: "peer_tls_failing",
      ...about,
      text: `${shownName(member)} runs, but its TLS connections to other members fail`,
      advice: `Look at the peer certificates and --peer-trusted-ca-file. ${reasons}`,
    };
  if (member.name === "" && !member.joining?.name)
    return {
      code: "member_unstarted",
      ...about,
      text: `The unstarted member ${shownName(member)} does not answer`,
      advice: "Start it with the flags that `member add` has printed, or remove it",
    };
  const isConfirmed = members.some(({ brokenLinks }) => brokenLinks?.has(member.id));
  return {
    code: "member_down",
    ...about,
    text: `${shownName(member)} does not answer${isConfirmed ? ", neither here nor to other members" : ""}`,
    advice: `It is down, cut off or overloaded. Look at its process and its log${tried}${reasons && `. ${reasons}`}`,
  };
}

function failsForTls(one: MemberView, other: MemberView): boolean {
  return [one.brokenLinks?.get(other.id), other.brokenLinks?.get(one.id)].some((link) => link?.isTlsFailure);
}

function consequenceOf(one: MemberView, other: MemberView, members: readonly MemberView[]): string {
  const relayId = one.brokenLinks?.get(other.id)?.relay || other.brokenLinks?.get(one.id)?.relay;
  const relay = members.find(({ id }) => id === String(relayId));
  return relay === undefined
    ? "A new leader may need this connection"
    : `${shownName(relay)} relays their messages, so they depend on it`;
}

function reasonsOf(one: MemberView, other: MemberView): string {
  const texts = [reasonFrom(one, other), reasonFrom(other, one)].filter((text) => text !== undefined);
  return texts.join(". ") || "Look at the network between them, and for 'peer' in their logs";
}

function reasonFrom(from: MemberView, to: MemberView): string | undefined {
  const { reason = "" } = from.brokenLinks?.get(to.id) ?? {};
  // Other quotes would be escaped in a terminal.
  return reason === ""
    ? undefined
    : `From ${shownName(from)} to ${shownName(to)}: ${reason.replaceAll('"', "'")}`;
}
