/**
 * What --force-new-cluster does beside other members. With the states new and existing, only a quorum or newer data prevent it (`rivalsOf`).
 *
 * With the state auto, members share their flags, so the flag may have reached all of them, and must give at most one cluster. But it is
 * also how a copy of a data directory becomes a separate cluster, which must never write to the old one.
 *
 * | The process                               | Nobody answers with intact data | Somebody does       |
 * |-------------------------------------------|---------------------------------|---------------------|
 * | is at its stored URL, with a shared list  | it forces                       | it ignores the flag |
 * | is not found there, or has its own list   | it forces                       | it waits            |
 *
 * A flag that was forgotten forces nothing, in any state (`flagUseOf`): after a power failure, the silent members may have newer writes.
 *
 * A copy may share all flags of its member, and a cloned host resolves its name to itself. So only a peer's call shows that a process is at
 * that URL. A cluster that has removed the member calls no more. There the process can only join again, which takes the leader's callback.
 *
 * A process listens before it asks, so of two that start at once, one hears the other. It also announces a force, and then asks again. So
 * another one is either heard, or hears the announcement, and forms no quorum of the old members beside the forced one.
 */
import type { MemberId } from "../../base/brand.js";
import { quorumOf } from "../../base/quorum.js";
import { answeringMember, hasCluster, kinshipOf } from "../identity/origin.js";
import { votersOf } from "../membership/member-record.js";
import type { ClusterDirectory } from "../ports/peer-rpcs.js";
import type { Origin } from "../timelines/identity.js";
import { type Reason, reason } from "./reasons.js";
import {
  clustersIn,
  isSelf,
  membersIn,
  namesOf,
  type PeerReport,
  type SurveyResult,
  waitingProcessOf,
} from "./waiting.js";

/** How the flags of a process compare with the member list in its data. */
export interface StoredPlace {
  /** The id of the member that the data belong to. The URLs are that member's too. */
  readonly memberId: MemberId;
  readonly peerUrls: readonly string[];
  /** True if it advertises one of them. */
  readonly isAdvertised: boolean;
  /** True if the data have other members, and --initial-cluster lists none of them. */
  readonly hasOwnList: boolean;
  /** The URLs in the data that the flags do not name. */
  readonly unlistedUrls: readonly string[];
  readonly flagUse: FlagUse;
}

/** "repeated": the member has served with the flag, which forces again only while no other member answers. */
export type FlagUse = "fresh" | "repeated" | "forgotten";

/** What the files of a member say about its --force-new-cluster. */
export interface ForceHistory {
  /** What the flag has done since the last start without it. "unused": the member has served with it, as after a join. */
  readonly earlierUse: "none" | "unused" | "forced";
  /** True if the data name another member that this one has met. One that was added, but has never started, has no writes. */
  readonly hasMetOther: boolean;
  /** True for one of at most two voters, whose log has every acknowledged write unless it is known to be an old copy. */
  readonly isInEveryQuorum: boolean;
  /** True if the configuration file was written after the last write to the Raft log. */
  readonly isRewritten: boolean;
}

/**
 * A cluster manager forces the survivor at each failure, without a start in between that lacks the flag. Neither fact alone tells that from
 * a forgotten flag: a template renews the file of one of three voters, and the other of two voters may have been forced meanwhile. Only a
 * member that has forced before may repeat it, so a flag that stays at all members splits nothing.
 */
export function flagUseOf({ earlierUse, hasMetOther, isInEveryQuorum, isRewritten }: ForceHistory): FlagUse {
  if (earlierUse === "none" || !hasMetOther) return "fresh";
  return earlierUse === "forced" && isInEveryQuorum && isRewritten ? "repeated" : "forgotten";
}

export interface ForceRound extends SurveyResult {
  /** How many steps in a row have said "announceForce". */
  readonly announcements: number;
  /** True once another process has reached this one at its stored peer URL. */
  readonly isDialled: boolean;
}

type ForceStep =
  | { readonly kind: "announceForce" }
  | { readonly kind: "wait"; readonly reason: Reason }
  | { readonly kind: "start"; readonly isForced: true }
  | { readonly kind: "start"; readonly warning: Reason; readonly clusters?: readonly ClusterDirectory[] };

export const spentStep: ForceStep = { kind: "start", warning: reason("force_spent", {}) };

/** A process is silent for a moment, while its member takes over the peer port. That can hide it from one round, but not from two. */
const announcementsMin = 2;

export function forceStep(place: StoredPlace | undefined, round: ForceRound): ForceStep {
  const { answers, self, announcements } = round;
  const where = place === undefined ? "there" : whereabouts(place, round);
  const isAway = place !== undefined && where === "away";
  // The old members do not call a copy at another URL. Unless its flags name them, they are none of its business.
  const concerned = isAway ? answers.filter(({ at }) => !place.unlistedUrls.includes(at.url)) : answers;
  const holders = concerned.filter((heard) => hasIntactData(heard) && !isSelf(heard, self));
  if (holders.length === 0 && place?.flagUse === "forgotten" && !isAway) return spentStep;
  if (holders.length === 0)
    return announcements < announcementsMin ? { kind: "announceForce" } : { kind: "start", isForced: true };
  const forcing = holders.filter((heard) => waitingProcessOf(heard)?.isForcing);
  if (forcing.length > 0) return { kind: "wait", reason: reason("forcing", { members: namesOf(forcing) }) };
  const members = namesOf(holders);
  const wouldCall = (heard: PeerReport): boolean =>
    heard.kind !== "member" || heard.directory.members.some(({ id }) => id === place?.memberId);
  if (isAway || place?.hasOwnList || (where === "unknown" && holders.some(wouldCall)))
    return { kind: "wait", reason: reason("force_copy", { members }) };
  return { kind: "start", warning: reason("force_ambiguous", { members }), clusters: clustersIn(answers) };
}

/** True if a process with the state new or existing starts as if it had no flag. */
export function isSpent(place: StoredPlace, origin: Origin | undefined, round: ForceRound): boolean {
  if (place.flagUse === "fresh" || whereabouts(place, round) === "away") return false;
  const hasUsableData = (one: ClusterDirectory): boolean =>
    hasCluster(one) && kinshipOf(one.origin, origin) !== "foreign" && !one.isRolledBack && !one.isOutdated;
  return place.flagUse === "forgotten" || clustersIn(round.answers).some(hasUsableData);
}

/**
 * The voters of its own cluster that are a quorum without this process, by the list of one of them: its own list may be outdated. Otherwise the
 * members with newer data, because a supervisor keeps starting a refused process, also while another member restarts. Undefined if there are
 * none, or if this is a copy whose original answers.
 */
export function rivalsOf(
  place: StoredPlace,
  origin: Origin | undefined,
  round: ForceRound,
): readonly PeerReport[] | undefined {
  if (whereabouts(place, round) === "away") return undefined;
  const current = membersIn(round.answers).filter(
    ({ directory: one }) => kinshipOf(one.origin, origin) === "own" && !one.isRolledBack && !one.isOutdated,
  );
  for (const { members } of clustersIn(current)) {
    const voters = votersOf(members);
    const answered = voters.flatMap(
      ({ id }) => current.find(({ directory }) => answeringMember(directory)?.id === id) ?? [],
    );
    if (answered.length >= quorumOf(voters.length)) return answered;
  }
  const committed = (of: Origin | undefined) => of?.terms?.at(-1)?.last ?? 0;
  const ahead = current.filter(({ directory }) => committed(directory.origin) > committed(origin));
  return ahead.length > 0 ? ahead : undefined;
}

/**
 * Damage can show only when the data are loaded, so a member may have ignored the flag for processes that have since found some. True if
 * they say so, and nobody else has intact data. `dataId`: that of the member which asks.
 */
export function isLeftWithDamage(answers: readonly PeerReport[], dataId: string): boolean {
  const others = answers.filter((one) => one.kind !== "member" || one.directory.origin?.dataId !== dataId);
  return others.some((one) => waitingProcessOf(one)?.isDamaged) && !others.some(hasIntactData);
}

function hasIntactData(heard: PeerReport): boolean {
  const waiting = waitingProcessOf(heard);
  return waiting === undefined ? heard.kind === "member" : waiting.hasData && !waiting.isDamaged;
}

/** Tells whether this process is at the peer URL in its data. */
function whereabouts(
  { peerUrls, isAdvertised }: StoredPlace,
  { answers, self, isDialled }: ForceRound,
): "there" | "away" | "unknown" {
  const there = answers.filter(
    ({ kind, at }) => kind !== "silent" && at.address === undefined && peerUrls.includes(at.url),
  );
  if (!there.every((heard) => isSelf(heard, self))) return "away";
  if (isDialled) return "there";
  return isAdvertised || there.length > 0 ? "unknown" : "away";
}
