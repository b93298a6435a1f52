/** Compares `--initial-cluster` with the members of a running cluster, for the state existing. Checks and messages are etcd's. */

import type { MemberRecord } from "../../../core/membership/member-record.js";
import type { ClusterDirectory } from "../../../core/ports/peer-rpcs.js";
import { formatId } from "../../../member/cluster/ids.js";
import { loggedUrls } from "../../flags/urls.js";
import type { ResolveHost } from "./host-resolver.js";
import { differenceOf, type InitialCluster, missingNameText, sortedTexts } from "./initial-cluster.js";

/** The member that has the URLs of `ownName` in `cluster`, or else how the two lists differ. */
export async function matchMembers(
  ownName: string,
  cluster: InitialCluster,
  directory: ClusterDirectory,
  resolveHost: ResolveHost,
): Promise<MemberRecord | string> {
  if (!cluster.has(ownName)) return `${describe(directory)}: ${missingNameText(ownName)}`;
  if (cluster.size !== directory.members.length) return `${describe(directory)}: member count is unequal`;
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
      difference = await differenceOf(configured, urls, resolveHost).catch((error: Error) => error.message);
      if (difference !== undefined) continue;
      found.set(name, member);
      break;
    }
    if (difference !== undefined) {
      const shown = `${formatId(member.id)}, [${member.peerUrls.join(" ")}]`;
      return `${describe(directory)}: PeerURLs: no match found for existing member (${shown}), last resolver error (${difference})`;
    }
  }
  return found.get(ownName)!;
}

/** Formats a list of members as Go prints etcd's. */
function describe({ clusterId, members }: ClusterDirectory): string {
  const texts = members.map(
    ({ id, name, peerUrls, clientUrls, isLearner }) =>
      `&{ID:${formatId(id)} RaftAttributes:{PeerURLs:[${peerUrls.join(" ")}] IsLearner:${isLearner}} ` +
      `Attributes:{Name:${name} ClientURLs:[${clientUrls.join(" ")}]}}`,
  );
  return `{ClusterID:${formatId(clusterId)} Members:[${texts.join(" ")}] RemovedMemberIDs:[]}`;
}
