/**
 * The leader's decisions in a self-managed cluster. Each is one step: the leader carries it out with the strict checks, and asks again.
 *
 * Example: m1 has lost its volume, and asks to join. The first step replaces it by a learner, the second grants the learner's id to this
 * process, and the third admits it. A new leader continues after any of them.
 */
import type { MemberId } from "../../base/brand.js";
import { shell } from "../../base/text/printed-text.js";
import { type AutomaticChange, AutomaticChange_Kind as Kind } from "../../gen/lifecycle.js";
import { isAwaited, sharesUrl } from "../identity/origin.js";
import { addWords, type MemberChange } from "../membership/change.js";
import { type MemberRecord, votersOf } from "../membership/member-record.js";
import type { JoinAnswer, JoinRequest } from "./join.js";
import {
  countedMembers,
  countLaterMembers,
  isAutomatic,
  isInitial,
  laterQuorumRefusal,
  lostQuorumRefusal,
  type ManagedCluster,
  nameOf,
  sizeRefusal,
} from "./size.js";

/** Damage that comes back sooner has a cause that rebuilding does not cure, and could cost one copy after the other. */
const rebuildIntervalMs = 3_600_000;
export const learnerStallMs = 300_000;

type Wait = Extract<JoinAnswer, { readonly kind: "wait" }>;
type Change = { readonly kind: "change"; readonly change: AutomaticChange };

export type JoinStep =
  | Exclude<JoinAnswer, { readonly kind: "notLeader" }>
  | Change
  | { readonly kind: "grant"; readonly memberId: MemberId };

/** Decides the next step for a joining process to which the peer URLs of its request lead. `hasEntries`: that member has acknowledged some. */
export function joinStep(
  request: Omit<JoinRequest, "clusterId" | "token">,
  cluster: ManagedCluster,
  hasEntries: (id: MemberId) => boolean,
): JoinStep {
  const { name, disk, nonce } = request;
  const listed = cluster.members.filter((one) => nameOf(one, cluster) === name || sharesUrl(one, request));
  const other = listed.find((one) => !sharesUrl(one, request) || (one.name !== "" && one.name !== name));
  if (other !== undefined)
    return wait(`its name or peer URL belongs to ${nameOf(other, cluster)} (${other.peerUrls.join()})`);
  const [member] = listed;
  if (member === undefined) return exclusion(request, cluster) ?? addition(request, cluster);
  if (cluster.isReachable(member.id)) return wait(`another process is still connected as ${name}`);
  if (isAwaited(member) && cluster.excluded.some((one) => sharesUrl(one, member)))
    return listedByRestore(member, cluster);
  const isUnused = member.name === "" && !hasEntries(member.id);
  const grant = cluster.record.grants.find((one) => one.member === member.id);
  if (isUnused && grant === undefined) return { kind: "grant", memberId: member.id };
  if (isUnused && grant?.nonce === nonce) return { kind: "admitted", memberId: member.id };
  return renewal(disk === "damaged" && !isUnused ? Kind.REBUILD : Kind.REPLACE, member, cluster);
}

/** The id also identifies a member that comes back with its data at another URL. */
function exclusion(
  request: Pick<JoinRequest, "name" | "peerUrls" | "formerId">,
  { excluded, members }: ManagedCluster,
): Wait | undefined {
  if (!excluded.some((one) => one.id === request.formerId || sharesUrl(one, request))) return undefined;
  const target = endpointsOf(members);
  return wait(
    `it stays out, because an operator has removed or replaced it; stop it, or admit it again: quorate ${addWords(request)} --endpoints=${target}`,
  );
}

/** `snapshot restore` makes a member of each one in its list. One that was removed before is wanted only if it was restored too. */
function listedByRestore(member: MemberRecord, { members }: ManagedCluster): Wait {
  const [id, target] = [member.id.toString(16), endpointsOf(members)];
  return wait(
    `it was listed in a restore, but an operator had removed it before; remove it again, or admit it: quorate member repair ${id} --endpoints=${target}`,
  );
}

function endpointsOf(members: readonly MemberRecord[]): string {
  const urls = votersOf(members).flatMap(({ clientUrls }) => clientUrls);
  return shell`${urls.join()}`;
}

function addition(
  { name, peerUrls }: Pick<JoinRequest, "name" | "peerUrls">,
  cluster: ManagedCluster,
): Change | Wait {
  const { size } = cluster.record;
  const counted = countedMembers(cluster);
  if (counted.length >= size) return wait(`the cluster has its size of ${size}; see "quorate member scale"`);
  const isLater = !isInitial({ name, peerUrls }, cluster);
  // The rule holds at each step, because the other members may never come.
  const refusal = isLater
    ? laterQuorumRefusal(countLaterMembers(counted, cluster) + 1, counted.length + 1)
    : undefined;
  if (refusal !== undefined) return wait(refusal);
  return waitForLearner(cluster) ?? change(Kind.JOIN, { name, peerUrls: [...peerUrls] }, cluster);
}

function renewal(kind: Kind, member: MemberRecord, cluster: ManagedCluster): Change | Wait {
  const { lastRebuild } = cluster.record;
  const isAnother = kind === Kind.REBUILD && lastRebuild !== undefined && lastRebuild.member !== member.id;
  if (isAnother && cluster.nowMs < lastRebuild.atMs + rebuildIntervalMs)
    return wait(
      `${lastRebuild.name} was rebuilt less than an hour ago; look for the cause, then wait, or run ` +
        `"quorate member repair ${member.id.toString(16)}"`,
    );
  // It joins as a new member. A repair could be refused for a voter that waits for this learner.
  if (isAutomatic(member, cluster)) return changeOf(Kind.EVICT, member, cluster);
  if (member.isLearner && cluster.plans.get(member.id)?.replaces !== 0n)
    return wait("an operator has added this learner; remove it, and add it again");
  if (surplusOf(cluster).includes(member)) return wait(`it is beyond the size of ${cluster.record.size}`);
  return waitForLearner(cluster, member) ?? changeOf(kind, member, cluster);
}

export interface Findings {
  /** The size that all connected voters have in --cluster-size-file; undefined unless they agree. */
  readonly fileSize: number | undefined;
  /** The members with the alarm CORRUPT. */
  readonly corrupt: readonly MemberId[];
  /** The automatic learner, if it has made no progress for `learnerStallMs`. */
  readonly stalled: MemberRecord | undefined;
}

export type UpkeepStep = Change | Wait | { readonly kind: "shrunk" };

/** What the leader does unasked, the most urgent first. One that waits holds up no other. */
export function upkeepSteps(
  cluster: ManagedCluster,
  { fileSize, corrupt, stalled }: Findings,
): readonly UpkeepStep[] {
  const steps: UpkeepStep[] = [];
  const add = (subject: string, step: UpkeepStep): void => {
    steps.push(step.kind === "wait" ? wait(`${subject}: ${step.reason}`) : step);
  };
  if (fileSize !== undefined && fileSize !== cluster.record.fileSize) {
    const refusal = sizeRefusal(fileSize, cluster);
    const step = refusal === undefined ? change(Kind.RESIZE, { size: fileSize }, cluster) : wait(refusal);
    add(`the size ${fileSize} in --cluster-size-file is refused`, step);
  }
  if (stalled !== undefined) steps.push(changeOf(Kind.EVICT, stalled, cluster));
  // Only a repair ends the alarm, so it also comes before a removal.
  const unshrunk = { ...cluster, record: { ...cluster.record, isShrinking: false } };
  for (const member of cluster.members.filter(({ id, isLearner }) => !isLearner && corrupt.includes(id)))
    add(`${nameOf(member, cluster)} is not rebuilt`, renewal(Kind.REBUILD, member, unshrunk));
  if (cluster.record.isShrinking) add(`shrinking to ${cluster.record.size} waits`, shrinkStep(cluster));
  return steps;
}

function shrinkStep(cluster: ManagedCluster): UpkeepStep {
  const surplus = surplusOf(cluster);
  // Those that are down go first: the quorum may need the others until then.
  const next =
    surplus.findLast(({ id, isLearner }) => isLearner || !cluster.isReachable(id)) ?? surplus.at(-1);
  if (next?.isLearner) return changeOf(Kind.SHRINK, next, cluster);
  if (next === undefined) return waitForLearner(cluster) ?? { kind: "shrunk" };
  const refusal = lostQuorumRefusal(countedMembers(cluster).slice(0, cluster.record.size), cluster);
  if (refusal !== undefined) return wait(refusal);
  const removal = changeOf(Kind.SHRINK, next, cluster);
  return cluster.isReachable(next.id) ? (waitForLearner(cluster) ?? removal) : removal;
}

/** Only a new size makes members surplus. Those that an operator adds later stay. */
export function surplusOf(cluster: ManagedCluster): readonly MemberRecord[] {
  return cluster.record.isShrinking ? countedMembers(cluster).slice(cluster.record.size) : [];
}

/** Undefined for a change that leaves the members as they are. */
export function memberChangeOf({ kind, member: id, peerUrls }: AutomaticChange): MemberChange | undefined {
  if (kind === Kind.JOIN) return { kind: "add", peerUrls, isLearner: true, plan: { replaces: 0n } };
  if (kind === Kind.REPLACE || kind === Kind.REBUILD) return { kind: "repair", id, peerUrls };
  return kind === Kind.RESIZE ? undefined : { kind: "remove", id, mayReturn: true };
}

function waitForLearner(cluster: ManagedCluster, except?: MemberRecord): Wait | undefined {
  const learner = cluster.members.find((member) => member !== except && cluster.plans.has(member.id));
  return learner && wait(`members change one at a time, and ${nameOf(learner, cluster)} is still a learner`);
}

function changeOf(kind: Kind, member: MemberRecord, cluster: ManagedCluster): Change {
  const about = { name: nameOf(member, cluster), peerUrls: [...member.peerUrls], member: member.id };
  return change(kind, about, cluster);
}

function change(kind: Kind, about: Partial<AutomaticChange>, { nowMs }: ManagedCluster): Change {
  return {
    kind: "change",
    change: { kind, atMs: nowMs, name: "", peerUrls: [], member: 0n, size: 0, ...about },
  };
}

function wait(reason: string): Wait {
  return { kind: "wait", reason };
}
