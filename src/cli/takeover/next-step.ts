/**
 * Decides what a takeover does next, from the members that the cluster has now. Nothing else is remembered, so the command can end
 * and continue at any point.
 *
 * Example: m1, m2 and m3 make room for q1, q2 and q3.
 *
 *   m1 m2 m3          add q1 as a learner
 *   m1 m2 m3 (q1)     start q1, wait until it has caught up, and promote it
 *   m1 m2 m3 q1       remove m1
 *   m2 m3 q1          add q2 …
 *
 * A new member can have the URLs of an old one, because its machine stays. Then the old one must leave first:
 *
 *   m1 m2 m3          remove m1
 *   m2 m3             add q1 as a learner, at the URLs of m1 …
 */
import { escapeControls } from "../../base/text/printed-text.js";
import type { Survey, SurveyedMember } from "./survey.js";

/** A member that shall join. */
export interface JoiningMember {
  readonly name: string;
  readonly peerUrls: readonly string[];
}

export interface Plan {
  readonly comers: readonly JoiningMember[];
  /** The new members run etcd. */
  readonly isBack: boolean;
  /** The release of etcd that they run, "3.5"; undefined if nobody has said it. */
  readonly etcdRelease?: string | undefined;
}

export type Step =
  | { readonly kind: "add"; readonly comer: JoiningMember }
  /** `leaver` makes room for `comer`; undefined if its place is free. */
  | { readonly kind: "start"; readonly comer: JoiningMember; readonly leaver: SurveyedMember | undefined }
  | { readonly kind: "promote"; readonly comer: JoiningMember; readonly learner: SurveyedMember }
  /** `comer`: the new member that gets its URLs. */
  | { readonly kind: "remove"; readonly leaver: SurveyedMember; readonly comer: JoiningMember | undefined }
  | { readonly kind: "done" };

/** Members of earlier releases of etcd can not join a cluster of this version, 3.7. */
const ownRelease = 7;
/** The releases of etcd, 3.x, whose members work together with ours. */
const releasesTried: readonly number[] = [5, 6, 7];
/** A busy member can be some hundred entries behind for a moment. */
const lateEntriesMin = 1_000;
/** The fewest voters that stay. With fewer, one member would have the only copy of the data while another one changes its program. */
const votersToStayMin = 3;

/** `reasonsAgainst` must have found nothing. */
export function nextStep({ members }: Survey, plan: Plan): Step {
  const { comers } = plan;
  const leavers = leaversOf(members, plan);
  const voters = members.filter(({ isLearner }) => !isLearner);
  const leaver = voters.length < comers.length ? undefined : leavers[0];
  const learner = members.find(({ isLearner }) => isLearner);
  if (learner !== undefined) {
    const comer = comers.find((one) => isAt(learner, one))!;
    return learner.name === "" ? { kind: "start", comer, leaver } : { kind: "promote", comer, learner };
  }
  const missing = comers.filter((comer) => !members.some((member) => isJoiningMember(member, comer, plan)));
  const free = missing.find((comer) => !members.some((member) => isAt(member, comer)));
  if (leaver !== undefined && (voters.length > comers.length || free === undefined))
    return { kind: "remove", leaver, comer: missing.find((comer) => isAt(leaver, comer)) };
  return free === undefined ? { kind: "done" } : { kind: "add", comer: free };
}

/**
 * All reasons that forbid to begin or to continue; empty: none. With `waitsForComers`, a new member that does not answer is none: one of etcd
 * can take some seconds after it got its vote.
 */
export function reasonsAgainst(
  { members, alarms, limits, clusterVersion }: Survey,
  plan: Plan,
  { waitsForComers }: { readonly waitsForComers: boolean },
): readonly string[] {
  const { comers, isBack, etcdRelease } = plan;
  const found = alarms.map((alarm) => `alarm ${alarm}: solve its cause and disarm it`);
  if (isBack && limits > 0) found.push("etcd has no usage limits: remove them with `quorate limit remove`");
  if (isBack && minorOf(etcdRelease ?? "") < minorOf(clusterVersion ?? "")) {
    const next = `3.${minorOf(clusterVersion!) - 1}`;
    const again = next === etcdRelease ? "" : ", and so on for each version";
    found.push(
      `members of etcd ${etcdRelease} can not join, because the cluster works at version ${clusterVersion}: run \`etcdctl downgrade ` +
        `enable ${next}\`, and then start the members again with --cluster-version-max=${next}${again}`,
    );
  }
  for (const member of members) {
    const { ID, isLearner, status, problem } = member;
    const title = titleOf(member);
    const isComer = comers.some((comer) => isAt(member, comer));
    if (status === undefined && !(isComer && (isLearner || waitsForComers)))
      found.push(
        `${title} does not answer (${problem}): start it, or remove it with \`etcdctl member remove ${ID.toString(16)}\``,
      );
    if (isLearner && !isComer) found.push(`${title} is a learner: promote or remove it first`);
    if (isLearner && isComer && status !== undefined && status.program !== programOf(plan))
      found.push(`${title} runs ${status.program}: remove it, and start ${programOf(plan)} in its place`);
    // The alarms are in this list too.
    const errors = status?.errors.filter((error) => !error.includes(" alarm:")) ?? [];
    for (const error of errors) found.push(`${title} reports: ${error}`);
    if (status?.program === "etcd" && !isTried(status.version))
      found.push(
        `${title} runs etcd ${status.version}; members of 3.5, 3.6 and 3.7 work together with quorate`,
      );
  }
  if (comers.length === 0) return found;
  const voters = members.filter(({ isLearner }) => !isLearner);
  const joined = voters.filter((member) =>
    comers.some((comer) => isJoiningMember(member, comer, plan)),
  ).length;
  if (voters.length > comers.length + Math.min(joined, 1))
    found.push(`the cluster has ${voters.length} members: name as many new ones, not ${comers.length}`);
  const stays = leaversOf(members, plan).find((member) => comers.some((comer) => isAt(member, comer)));
  if (stays !== undefined && comers.length < votersToStayMin)
    found.push(
      `${titleOf(stays)} cannot be replaced on its own host, because the cluster has fewer than ${votersToStayMin} members: give the ` +
        "new member another port there",
    );
  return found;
}

export function titleOf({ name, ID }: Pick<SurveyedMember, "name" | "ID">): string {
  return escapeControls(name) || ID.toString(16);
}

function programOf({ isBack }: Plan): "etcd" | "quorate" {
  return isBack ? "etcd" : "quorate";
}

function isAt({ peerURLs }: Pick<SurveyedMember, "peerURLs">, { peerUrls }: JoiningMember): boolean {
  return peerUrls.some((url) => peerURLs.includes(url));
}

/** True if `member` is the new member `comer`, not an old one with the same URLs. While it is silent, only its name tells. */
export function isJoiningMember(member: SurveyedMember, comer: JoiningMember, plan: Plan): boolean {
  if (!isAt(member, comer)) return false;
  const { isLearner, status, name } = member;
  return isLearner || (status === undefined ? name === comer.name : status.program === programOf(plan));
}

/**
 * The voter that is furthest behind the log; undefined if all follow it. With one more vote, a quorum could need this one, and writes would
 * wait for it.
 */
export function lateVoter({
  members,
}: Survey): { readonly name: string; readonly entries: number } | undefined {
  const committed = Math.max(...members.map(({ status }) => status?.committedIndex ?? 0));
  const late = members
    .filter(({ isLearner, status }) => !isLearner && status !== undefined)
    .map((member) => ({ name: titleOf(member), entries: committed - member.status!.appliedIndex }))
    .sort((a, b) => b.entries - a.entries)[0];
  return late !== undefined && late.entries > lateEntriesMin ? late : undefined;
}

/** The members to remove, in order. The leader comes last, so that leadership moves only once. */
function leaversOf(members: readonly SurveyedMember[], plan: Plan): readonly SurveyedMember[] {
  const leavers = members.filter(
    (member) => !member.isLearner && !plan.comers.some((comer) => isJoiningMember(member, comer, plan)),
  );
  const leads = ({ status }: SurveyedMember): number => Number(status?.leads === true);
  return leavers.sort((a, b) => leads(a) - leads(b));
}

function minorOf(version: string): number {
  const [major, minor] = version.split(".").map(Number);
  return major === 3 ? minor! : Number.NaN;
}

function isTried(version: string): boolean {
  return releasesTried.includes(minorOf(version));
}

/**
 * The cluster version that new members must hold, so that members of the old release can join again: "3.5", for example. Undefined
 * if the version does not change.
 */
export function versionToHold(members: readonly SurveyedMember[]): string | undefined {
  const releases = members.flatMap(({ status }) =>
    status?.program === "etcd" ? [minorOf(status.version)] : [],
  );
  const oldest = Math.min(...releases);
  return oldest < ownRelease ? `3.${oldest}` : undefined;
}
