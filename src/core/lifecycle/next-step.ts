/**
 * What a process without usable data does next, given one round of answers. Silence never decides.
 *
 * A bootstrap has two phases. m0, m1 and m2 are empty, and have drawn the data ids a, b and c. Each hears the other two, and stores the
 * agreement (a, b, c). Each starts when it hears that all have stored it, or that a member runs on it.
 *
 * **A process stores at most one agreement under one data id.** If m2 is wiped and comes back as d, the others withdraw by drawing
 * new ids. So a stale answer completes no second agreement, and a wiped member, which may have voted, is no initial member any more.
 */
import type { ClusterId, MemberId } from "../../base/brand.js";
import { discardAdvice } from "../identity/conflicts.js";
import { hasJoined, isAwaited, kinshipOf } from "../identity/origin.js";
import type { ClusterDirectory } from "../ports/peer-rpcs.js";
import {
  type Agreement,
  agreementText,
  type Heard,
  type OldData,
  type WaitingProcess,
  type WaitReason,
} from "./waiting.js";

export interface OwnSituation {
  readonly self: WaitingProcess;
  readonly peerUrls: readonly string[];
  readonly initialNames: readonly string[];
  readonly oldData: OldData | undefined;
  /** Who it is under its agreement. Undefined without one, and after a failure to restore the agreed state. */
  readonly agreed: { readonly clusterId: ClusterId; readonly memberId: MemberId } | undefined;
  /** False if the backups were not read lately. */
  readonly isStateFresh: boolean;
}

export type HeardMember = Extract<Heard, { kind: "member" }>;

export type Step =
  /** `isBrief`: for the next step of a bootstrap that is under way. */
  | { readonly kind: "wait"; readonly reason: WaitReason; readonly isBrief?: true }
  | { readonly kind: "readState" }
  | { readonly kind: "agree"; readonly agreement: Agreement }
  | { readonly kind: "withdraw" }
  | { readonly kind: "bootstrap" }
  /** Their leader decides. */
  | { readonly kind: "join"; readonly members: readonly HeardMember[] };

/** All of `heard` was asked after the last change of `own`. */
export function nextStep(own: OwnSituation, heard: readonly Heard[]): Step {
  const members = heard.filter((answer) => answer.kind === "member");
  if (members.length > 0) return besideCluster(own, members);
  if (own.oldData !== undefined) return keepData(own.oldData, "no member of its cluster answers");
  return objection(own, heard) ?? towardsBootstrap(own, initialProcesses(own, heard));
}

function besideCluster({ oldData, agreed, peerUrls }: OwnSituation, members: readonly HeardMember[]): Step {
  const directories = members.map(({ directory }) => directory);
  if (directories.some((one) => directories.some((other) => areTwoClusters(one, other)))) {
    const shown = members.map((member) => `${nameOf(member)} in ${member.directory.clusterId.toString(16)}`);
    return wait(
      `members of different clusters answer: ${listOf(shown)}`,
      'Run "quorate why" at each, and stop those of the wrong cluster',
    );
  }
  if (oldData !== undefined && !directories.some((one) => mayReplace(one, oldData, peerUrls)))
    return keepData(oldData, `the cluster of ${listOf(members.map(nameOf))} is not shown to be its own`);
  const awaitsThis = ({ clusterId, members: listed }: ClusterDirectory): boolean =>
    clusterId === agreed?.clusterId && listed.some((one) => one.id === agreed.memberId && isAwaited(one));
  return directories.every(awaitsThis) ? { kind: "bootstrap" } : { kind: "join", members };
}

function areTwoClusters(one: ClusterDirectory, other: ClusterDirectory): boolean {
  return one.clusterId !== other.clusterId || kinshipOf(one.origin, other.origin) === "foreign";
}

/** Data that tell nothing of their cluster yield only to `member repair`, which adds a learner. */
function mayReplace(cluster: ClusterDirectory, data: OldData, peerUrls: readonly string[]): boolean {
  const kinship = kinshipOf(cluster.origin, data.origin);
  if (kinship === "foreign") return false;
  if (data.clusterId !== undefined) return data.clusterId === cluster.clusterId;
  const learners = cluster.members.filter((member) => member.isLearner && !hasJoined(member));
  return kinship !== "unknown" || learners.some((one) => one.peerUrls.some((url) => peerUrls.includes(url)));
}

function keepData({ dataId }: OldData, text: string): Step {
  const discard = dataId === undefined ? "empty its --data-dir" : discardAdvice("this member", dataId);
  return wait(text, `Its data may be the only copy. Start the other members. To delete the data: ${discard}`);
}

/** Undefined if this process is an initial member, everybody is empty, and the initial members have the same flags. */
function objection({ self: own, initialNames }: OwnSituation, heard: readonly Heard[]): Step | undefined {
  const waiting = heard.filter((answer) => answer.kind === "waiting");
  const all = [own, ...waiting.map((answer) => answer.process)];
  const holders = all.filter(({ hasData }) => hasData).map(({ name }) => name);
  if (holders.length > 0)
    return wait(`no member runs, but there are data at ${listOf(holders)}`, 'Run "quorate why" there');
  for (const { name = "", at, process: other } of waiting) {
    if (name === "") continue;
    if (other.name !== name)
      return wait(`${other.name} answers at ${at.url}, the URL of ${name}`, "Check --name and DNS");
    if (other.token !== own.token) return otherFlag(name, "--initial-cluster-token");
    if (other.initialCluster !== own.initialCluster) return otherFlag(name, "--initial-cluster");
  }
  // A host need not reach its own advertised URL.
  const silent = heard.flatMap((answer) =>
    answer.kind === "silent" && answer.name !== own.name ? `${nameOf(answer)} (${answer.error})` : [],
  );
  if (silent.length > 0)
    return wait(
      `no answer from ${listOf(silent)}`,
      "A silent member may have data, so a new cluster needs all answers. Start it, or check DNS and the peer certificates",
    );
  if (!initialNames.includes(own.name))
    return wait(
      `there is no cluster yet, and ${own.name} is not in --initial-cluster`,
      `Run "quorate why" at ${listOf(initialNames)}`,
    );
  const twin = all.find((one) => all.some(({ name, dataId }) => name === one.name && dataId !== one.dataId));
  return twin && wait(`two processes have the name ${twin.name}`, "Stop one, or give it another --name");
}

function otherFlag(name: string, flag: string): Step {
  return wait(`${name} has another ${flag}`, "Give all members the same value");
}

function initialProcesses(own: OwnSituation, heard: readonly Heard[]): readonly WaitingProcess[] {
  const waiting = heard.filter((answer) => answer.kind === "waiting");
  return own.initialNames.map((name) =>
    name === own.self.name ? own.self : waiting.find((answer) => answer.name === name)!.process,
  );
}

function towardsBootstrap(own: OwnSituation, all: readonly WaitingProcess[]): Step {
  if (own.agreed === undefined && !own.isStateFresh) return { kind: "readState" };
  const blocked = [own.self, ...all].find(({ state }) => state?.waitReason);
  if (blocked !== undefined)
    return wait(
      `all initial members are empty, but at ${blocked.name}, ${blocked.state!.waitReason}`,
      "To restore, start all members with a readable backup location in --restore-from " +
        "(with the Helm chart: kubectl create secret generic STATEFULSET-restore --from-literal=from=LOCATION, " +
        "and --from-file=identity=KEY-FILE if they are encrypted). " +
        "To begin empty, start them without it, and with an empty --backup-dir",
    );
  const unread = all.filter(({ state }) => state === undefined);
  if (unread.length > 0) return waitFor(unread);

  const states = all.map(({ state }) => state!);
  const agreement = {
    dataIds: all.map(({ dataId }) => dataId),
    backup: states[0]!.backup,
    revisionBump: Math.max(...states.map(({ revisionBump }) => revisionBump)),
  };
  const isOneState = states.every(({ backup }) => backup === agreement.backup);
  const outdated = all.filter(
    (one) => one.agreement && !(isOneState && agreementText(one.agreement) === agreementText(agreement)),
  );
  if (outdated.includes(own.self)) return { kind: "withdraw" };
  if (!isOneState) {
    const shown = all.map(({ name, state }) => `${name}: ${state!.backup || "nothing"}`);
    return wait(
      `the initial members would restore different states (${listOf(shown)})`,
      "Give all the same backups in --restore-from, and stop any cluster that still writes there",
    );
  }
  // Their ids are about to change.
  if (outdated.length > 0) return waitFor(outdated);
  if (own.self.agreement === undefined) return { kind: "agree", agreement };
  const missing = all.filter((one) => one.agreement === undefined);
  return missing.length > 0 ? waitFor(missing) : { kind: "bootstrap" };
}

function waitFor(processes: readonly WaitingProcess[]): Step {
  const text = `the bootstrap needs the agreement of ${listOf(processes.map(({ name }) => name))}`;
  return { kind: "wait", reason: { text, advice: 'If this lasts, run "quorate why" there' }, isBrief: true };
}

/** Why a process waits whom none of `members` has led to a leader. */
export function noLeaderReason(members: readonly HeardMember[]): WaitReason {
  return {
    text: `there are data at ${listOf(members.map(nameOf))}, but no leader answers`,
    advice:
      'Start the other members that have data. If those are lost, "quorate why" at a survivor prints the command that continues without them',
  };
}

function wait(text: string, advice: string): Step {
  return { kind: "wait", reason: { text, advice } };
}

function nameOf(heard: Heard): string {
  const { members = [], origin = undefined } = heard.kind === "member" ? heard.directory : {};
  const answering = origin && members.find(({ id }) => origin.dataIds[id.toString(16)] === origin.dataId);
  return heard.name || answering?.name || heard.at.address || heard.at.url;
}

function listOf(texts: readonly string[]): string {
  return [...new Set(texts)].sort().join(", ");
}
