/** A cluster that has fewer working voters than it should. Pure: the dashboard runs it in a browser. */
import { type MemberView, type Problem, shownName } from "./cluster-view.js";
import { toleranceOf } from "./link-problems.js";

export function rebuildProblems(members: readonly MemberView[]): readonly Problem[] {
  return members
    .filter(({ joining }) => joining?.isRebuilt)
    .map((member) => ({
      code: "member_rebuilding",
      members: [shownName(member)],
      text: `${shownName(member)} is being rebuilt, and has no vote yet`,
      advice:
        "It is promoted when it has all data. Stop no other member until then. If that lasts, look at its log and its free disk space",
      page: "members",
    }));
}

/** A cluster that only grows has lost nothing, so it is mentioned only while it tolerates no failure. */
export function toleranceProblems(members: readonly MemberView[]): readonly Problem[] {
  const { spare, lost, voters } = toleranceOf(members);
  const isReduced = lost > 0 || members.some(({ joining }) => joining?.isRebuilt);
  const awaitsVoter = members.some(
    ({ joining, status }) => joining !== undefined || (status?.membership?.size ?? 0) > voters,
  );
  if (spare === 0 && (isReduced || awaitsVoter))
    return [
      {
        code: "low_tolerance",
        members: [],
        text: "No further member may fail",
        advice: "If one more stops, writes stop too",
      },
    ];
  if (spare <= 0 || !isReduced) return [];
  const text = `Only ${spare} further ${spare === 1 ? "member" : "members"} may fail`;
  return [{ code: "low_tolerance", members: [], text, advice: `If ${spare + 1} more stop, writes stop too` }];
}
