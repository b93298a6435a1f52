/** Members in words. */
import type { ClusterView, MemberView } from "../../../src/diagnosis/cluster-view.js";
import { toleranceOf } from "../../../src/diagnosis/link-problems.js";

/** The name to show for a member. Before its first start it has none, and commands use its id in hexadecimal. */
export function nameOf({ name, joining, id }: MemberView): string {
  return name || joining?.name || BigInt(id).toString(16);
}

export function roleOf({ isLearner, joining, status, isAwaited }: MemberView): string {
  if (joining?.isRebuilt) return "learner, being rebuilt";
  const role = isLearner ? "learner" : status?.isLeader ? "leader" : "follower";
  return status === undefined ? `${isLearner ? "learner, " : ""}no answer${isAwaited ? " yet" : ""}` : role;
}

/** How many of the voting members may fail at the same time, once `leaver` has left. */
export function faultTolerance({ members }: ClusterView, leaver?: MemberView): number {
  return Math.max(0, toleranceOf(members.filter(({ id }) => id !== leaver?.id)).spare);
}

export function votersOf({ members }: ClusterView): readonly MemberView[] {
  return members.filter(({ isLearner }) => !isLearner);
}
