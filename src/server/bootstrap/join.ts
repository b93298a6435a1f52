/**
 * A new member asks the running members which cluster it is in: to join it (`--initial-cluster-state=existing`), and to
 * find out that it has been there before. Checks and messages are etcd's.
 */

import { clusterVersion } from "../../base/etcd/version.js";
import { shell } from "../../base/printed-text.js";
import { hasCluster, hasJoined } from "../../core/identity/origin.js";
import { isVersionAbove } from "../../core/membership/cluster-version.js";
import type { MemberRecord } from "../../core/membership/member-record.js";
import type { ClusterDirectory } from "../../core/ports/peer-rpcs.js";
import { formatId } from "../../member/ids.js";
import type { MemberIdentity } from "../../member/settings.js";
import { ConfigError } from "../flags/config-error.js";
import { isOneOf, loggedUrls, type ServerUrl, urlTexts } from "../flags/urls.js";
import type { ResolveHost } from "./host-resolver.js";
import { differenceOf, type InitialCluster, sortedTexts } from "./initial-cluster.js";
import { findSuccessor } from "./successor.js";

/** Asks the member at a peer URL. Rejects if it does not answer in time. */
export type AskDirectory = (url: string) => Promise<ClusterDirectory>;

export interface JoinDeps {
  readonly ask: AskDirectory;
  readonly resolveHost: ResolveHost;
}

/**
 * The identity of the member `name`, which an operator has added to a running cluster. `cluster` must list the members that
 * the cluster has now. Throws ConfigError.
 *
 * A member that lags does not know the new one yet. So all others are asked before their refusal counts; etcd asks only one.
 */
export async function joinCluster(
  name: string,
  cluster: InitialCluster,
  { ask, resolveHost }: JoinDeps,
): Promise<MemberIdentity> {
  let refusal: ConfigError | undefined;
  for (const url of otherUrls(name, cluster)) {
    const directory = await answerOf(url, ask);
    if (directory === undefined) continue;
    try {
      const own = (await match(cluster, directory, resolveHost)).get(name)!;
      if (directory.clusterVersion !== undefined && isVersionAbove(directory.clusterVersion, clusterVersion))
        throw new ConfigError("incompatible with current running cluster");
      refuseKnown(own);
      return { clusterId: directory.clusterId, memberId: own.id };
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      refusal ??= error;
    }
  }
  throw (
    refusal ??
    new ConfigError(
      "cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs",
    )
  );
}

/** A member without data, as its flags describe it. */
export interface EmptyMember {
  readonly name: string;
  readonly own: MemberIdentity;
  readonly peerUrls: readonly ServerUrl[];
}

/**
 * Who an empty member with the state `new` is, given the answers of the listed peers. Throws ConfigError if one of them has a cluster that
 * does not wait for this member: it would bootstrap a second one, or vote twice in a term.
 */
export function identityOfEmpty(member: EmptyMember, answers: readonly ClusterDirectory[]): MemberIdentity {
  const { own } = member;
  // After `member repair` the disk may be new, and the flags still those of the first start.
  const successor = findSuccessor({ ...member, data: "empty", isDamaged: false }, answers);
  if (successor !== undefined) return successor.identity;
  const records = answers.filter(hasCluster).map((answer) => {
    const known = answer.members.find(({ id }) => id === own.memberId);
    if (answer.clusterId !== own.clusterId || known === undefined) throw secondCluster(member, answer);
    if (answer.origin?.isRestored && !hasJoined(known))
      throw new ConfigError(
        "a member in --initial-cluster was restored from a backup; restore this one from the same file, or run " +
          `"etcdctl member repair ${formatId(known.id)}" at a member with a leader, and start this one again`,
      );
    return known;
  });
  records.forEach(refuseKnown);
  return own;
}

function secondCluster(
  { name, own, peerUrls }: EmptyMember,
  { clusterId, members }: ClusterDirectory,
): ConfigError {
  const isOwn = isOneOf(peerUrls);
  const listed = members.find((member) => loggedUrls(member.peerUrls).some(isOwn));
  const endpoints = members.flatMap((member) => (member === listed ? [] : member.clientUrls)).join();
  const command =
    listed === undefined
      ? shell`member add ${name} --learner --auto-promote --peer-urls=${urlTexts(peerUrls).join()}`
      : `member repair ${formatId(listed.id)}`;
  const isAdded = listed !== undefined && !hasJoined(listed);
  const first = isAdded
    ? ""
    : `run "quorate ${command}${endpoints && shell` --endpoints=${endpoints}`}", and `;
  const flags =
    clusterId === own.clusterId && !isAdded
      ? "the same flags"
      : "--initial-cluster-state=existing, and exactly that cluster's members in --initial-cluster";
  return new ConfigError(
    `a member in --initial-cluster already belongs to cluster ${formatId(clusterId)}, so this one bootstraps no other; ` +
      `to join it, ${first}start this member with ${flags}`,
  );
}

/** The answers of the members at `urls` that are there. */
export async function askAll(
  urls: readonly string[],
  ask: AskDirectory,
): Promise<readonly ClusterDirectory[]> {
  const answers = await Promise.allSettled(urls.map(ask));
  return answers.flatMap((answer) => (answer.status === "fulfilled" ? [answer.value] : []));
}

/** The peer URLs of all members but `name`, in sorted order. */
export function otherUrls(name: string, cluster: InitialCluster): readonly string[] {
  const others = [...cluster].filter(([other]) => other !== name);
  return others.flatMap(([, urls]) => urlTexts(urls)).sort();
}

/** A member that has published its client URLs has had a log. Initial members have a name before that. */
function refuseKnown({ id, clientUrls }: MemberRecord): void {
  if (clientUrls.length === 0) return;
  throw new ConfigError(
    `member ${formatId(id)} has already been bootstrapped, and its data is gone; run ` +
      `"etcdctl member repair ${formatId(id)}" at another member, and start this one again with the same flags; ` +
      "if most members have lost their data, restart one that has kept them with --force-new-cluster instead",
  );
}

/** Undefined if the member is not there. */
async function answerOf(url: string, ask: AskDirectory): Promise<ClusterDirectory | undefined> {
  try {
    return await ask(url);
  } catch (error) {
    if (error instanceof ConfigError) throw error;
    return undefined;
  }
}

/** Finds the member of the running cluster for each name in the flags. Throws ConfigError. */
async function match(
  cluster: InitialCluster,
  directory: ClusterDirectory,
  resolveHost: ResolveHost,
): Promise<ReadonlyMap<string, MemberRecord>> {
  const refuse = (reason: string): never => {
    throw new ConfigError(`error validating peerURLs ${describe(directory)}: ${reason}`);
  };
  if (cluster.size !== directory.members.length) refuse("member count is unequal");
  const found = new Map<string, MemberRecord>();
  // Equal URLs first: they need no DNS, which may have forgotten the host of a dead member.
  for (const [name, configured] of cluster) {
    const text = sortedTexts(configured);
    const member = directory.members.find(({ peerUrls }) => sortedTexts(loggedUrls(peerUrls)) === text);
    if (member !== undefined) found.set(name, member);
  }
  const matched = new Set(found.values());
  for (const member of directory.members.filter((one) => !matched.has(one))) {
    const urls = loggedUrls(member.peerUrls);
    let difference: string | undefined;
    for (const [name, configured] of cluster) {
      if (found.has(name)) continue;
      difference = await differenceOf(configured, urls, resolveHost);
      if (difference !== undefined) continue;
      found.set(name, member);
      break;
    }
    if (difference !== undefined) {
      const shown = `${formatId(member.id)}, [${member.peerUrls.join(" ")}]`;
      refuse(`PeerURLs: no match found for existing member (${shown}), last resolver error (${difference})`);
    }
  }
  return found;
}

/** As Go prints etcd's list of members. */
function describe({ clusterId, members }: ClusterDirectory): string {
  const texts = members.map(
    ({ id, name, peerUrls, clientUrls, isLearner }) =>
      `&{ID:${formatId(id)} RaftAttributes:{PeerURLs:[${peerUrls.join(" ")}] IsLearner:${isLearner}} ` +
      `Attributes:{Name:${name} ClientURLs:[${clientUrls.join(" ")}]}}`,
  );
  return `{ClusterID:${formatId(clusterId)} Members:[${texts.join(" ")}] RemovedMemberIDs:[]}`;
}
