/**
 * Finds out that this member serves on an old copy of its volume, beside its own cluster (core/identity/later-list.ts).
 *
 * A later member list alone proves nothing, because this member may only lag. But a linearizable read that begins after the answer brings
 * every change of the same log. If the list is still later then, there are two logs, and this one has a quorum too.
 */
import { isLater, type OwnList, outweighs } from "../../core/identity/later-list.js";
import { votersOf } from "../../core/membership/member-record.js";
import type { ClusterDirectory } from "../../core/ports/peer-rpcs.js";

interface LaterClusterDeps {
  readonly own: () => OwnList;
  /** Undefined for silence. */
  readonly describe: (urls: readonly string[]) => Promise<ClusterDirectory | undefined>;
  /** False if this member reaches no quorum. */
  readonly catchUp: () => Promise<boolean>;
}

/** The one of `heard` for which this member must stop, if any. */
export async function findLaterCluster(
  heard: readonly ClusterDirectory[],
  { own, describe, catchUp }: LaterClusterDeps,
): Promise<ClusterDirectory | undefined> {
  for (const later of heard) {
    if (!isLater(later, own())) continue;
    const answers: ClusterDirectory[] = [];
    const isOutweighed = (): boolean => outweighs(later, answers, own());
    // A silent voter delays nothing once enough others have answered.
    await new Promise((resolve, reject) => {
      const asked = votersOf(later.members).map(async ({ peerUrls }) => {
        const answer = await describe(peerUrls);
        if (answer !== undefined) answers.push(answer);
        if (isOutweighed()) resolve(undefined);
      });
      Promise.all(asked).then(resolve, reject);
    });
    // Answers that come during the read can have changes that it lacks.
    const before = [...answers];
    if (isOutweighed() && (await catchUp()) && outweighs(later, before, own())) return later;
  }
  return undefined;
}
