/** What the members of a self-managed cluster report. Pure: the dashboard runs it in a browser. */
import { timestampText } from "../base/text/quantities.js";
import type { MembershipProblem, ReportedChange } from "../gen/trouble.js";
import type { MemberView, Problem } from "./cluster-view.js";
import { hasDividedQuorum } from "./link-problems.js";
import { isProblemCode } from "./problem-codes.js";

export function membershipProblems(members: readonly MemberView[]): readonly Problem[] {
  // Beside a leader, a member without a quorum is only cut off. Its advice to force it would split the cluster.
  const isLed = members.some(({ status }) => status?.hasLeader);
  // The same advice would give up writes that are not lost: these members only have to connect.
  if (!isLed && hasDividedQuorum(members)) return [];
  return members
    .flatMap(({ status }) => (status?.hasLeader === isLed ? (status.membership?.problems ?? []) : []))
    .filter(({ text }, at, all) => all.findIndex((first) => first.text === text) === at)
    .map(problemOf);
}

function problemOf({ code = "membership_waiting", text, advice }: MembershipProblem): Problem {
  return {
    code: isProblemCode(code) ? code : "unknown",
    members: [],
    text: text.replaceAll('"', "'"),
    advice,
    page: "members",
  };
}

/** The last changes that the cluster has begun by itself, oldest first, each with its time. */
export function automaticChanges(members: readonly MemberView[]): readonly string[] {
  const statuses = members.flatMap(({ status }) => (status?.membership ? [status] : []));
  const [newest] = statuses.toSorted((a, b) => b.appliedIndex - a.appliedIndex);
  return newest?.membership?.changes?.map(lineOf) ?? [];
}

function lineOf({ atMs, text }: ReportedChange): string {
  return `${timestampText(atMs)} ${text}`;
}
