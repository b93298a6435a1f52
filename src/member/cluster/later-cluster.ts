/**
 * Finds out that this member serves on an old copy of its volume, beside members of its own cluster that have gone further. One of them is
 * enough, with or without a quorum. Its answer has one of two proofs:
 *
 * - **A watermark that the log lacks** (core/identity/watermarks.ts).
 * - **A later member list** (core/identity/later-list.ts), for members that have no watermark of this one. That alone proves nothing, because
 *   this member may only lag. But a linearizable read that begins after the answer brings every change of the same log. If the list is still
 *   later then, there are two logs, and this one has a quorum too.
 */
import { isLater, type OwnList } from "../../core/identity/later-list.js";
import { answeringMember } from "../../core/identity/origin.js";
import type { Watermarks } from "../../core/identity/watermarks.js";
import type { ClusterDirectory } from "../../core/ports/peer-rpcs.js";

interface LaterClusterDeps {
  readonly own: () => OwnList;
  readonly watermarks: Pick<Watermarks, "read" | "lacked">;
  /** False if this member reaches no quorum. */
  readonly catchUp: () => Promise<boolean>;
}

/** Hands the watermarks in `heard` on. If the log has them, returns the answer for whose list this member must stop, if any. */
export async function findLaterCluster(
  heard: readonly ClusterDirectory[],
  { own, watermarks, catchUp }: LaterClusterDeps,
): Promise<ClusterDirectory | undefined> {
  for (const answer of heard) {
    const witness = answeringMember(answer);
    // Whoever has removed a member has given up the writes that only that one had.
    if (witness !== undefined && !own().removed?.includes(witness.id)) watermarks.read(answer);
  }
  const findLater = () => heard.find((answer) => isLater(answer, own()));
  return watermarks.lacked === undefined && findLater() && (await catchUp()) ? findLater() : undefined;
}
