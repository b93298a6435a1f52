/**
 * One cause gives one finding. A problem that another one explains is listed under that one, and so nothing is left out. A problem that
 * no rule explains is a finding of its own: in doubt, it has a second cause.
 */
import type { ClusterView, Problem } from "./cluster-view.js";
import type { ProblemCode } from "./problem-codes.js";
import { problemsOf } from "./problems.js";

export interface Finding extends Problem {
  /** The other problems with the same cause. */
  readonly related: readonly Problem[];
}

interface Rule {
  readonly causes: readonly ProblemCode[];
  readonly effects: readonly ProblemCode[];
  /** Default: always. */
  readonly when?: (cause: Problem, effect: Problem) => boolean;
}

/** Certificates that end within this time of each other were issued together. */
const issueMsMax = 86_400_000;

/** No code leads back to itself through other codes. Of two problems with one code, the earlier one is the cause. */
export const rules: readonly Rule[] = [
  {
    causes: ["ca_expiring"],
    effects: ["ca_expiring", "certificate_expiring", "client_certificate_expiring"],
    when: endTogether,
  },
  {
    causes: ["ca_expired"],
    effects: ["ca_expired", "certificate_expired", "client_certificate_expiring"],
    when: endTogether,
  },
  { causes: ["certificate_expiring"], effects: ["certificate_expiring"], when: endTogether },
  { causes: ["certificate_expired"], effects: ["certificate_expired"], when: endTogether },
  {
    causes: ["certificate_expiring", "certificate_expired", "client_certificate_expiring"],
    effects: ["client_certificate_expiring"],
    when: endTogether,
  },
  {
    causes: ["ca_expired", "certificate_expired", "certificate_rejected", "clock_skewed"],
    effects: ["peer_tls_failing"],
    when: (cause, effect) => shareMember(cause, effect) && /expired|not yet valid/.test(effect.advice),
  },
  { causes: ["peer_tls_failing"], effects: ["peer_tls_failing"], when: shareMember },

  // The members of `no_leader` are those that are down. With none, the running ones do not work together.
  {
    causes: ["no_leader"],
    effects: ["member_down", "member_waiting", "member_unstarted"],
    when: shareMember,
  },
  { causes: ["no_leader"], effects: ["quorum_lost"] },
  { causes: ["no_leader"], effects: ["link_broken"], when: ({ members }) => members.length === 0 },
  { causes: ["peer_tls_failing"], effects: ["no_leader"], when: (_, { members }) => members.length === 0 },

  // All members store the same data, so their disks and memories fill together.
  { causes: ["disk_full"], effects: ["disk_full"] },
  { causes: ["memory_full"], effects: ["memory_full"] },
  {
    causes: ["disk_full", "member_cut_off"],
    effects: ["member_degraded", "member_lagging"],
    when: shareMember,
  },
  {
    causes: ["member_degraded"],
    effects: ["disk_slow", "cpu_contended", "member_lagging"],
    when: shareMember,
  },

  { causes: ["member_overloaded"], effects: ["member_overloaded", "cpu_saturated", "busy_client"] },
  { causes: ["cpu_saturated"], effects: ["cpu_saturated", "busy_client"] },
  { causes: ["busy_client"], effects: ["busy_client"] },

  {
    causes: [
      "member_down",
      "member_waiting",
      "member_unstarted",
      "member_joining",
      "member_rebuilding",
      "member_apart",
      "member_cut_off",
      "member_rolled_back",
      "data_foreign",
      "disk_full",
      "link_broken",
      "peer_tls_failing",
      "certificate_rejected",
    ],
    effects: ["low_tolerance"],
  },
];

function endTogether({ endMs: one = Number.NaN }: Problem, { endMs: other = Number.NaN }: Problem): boolean {
  return Math.abs(one - other) <= issueMsMax;
}

function shareMember(one: Problem, other: Problem): boolean {
  return one.members.some((name) => other.members.includes(name));
}

/** What `why`, `top` and the dashboard show, the most urgent first. `waiting`: the problems of processes that are no members yet. */
export function findingsOf(view: ClusterView, waiting: readonly Problem[] = []): readonly Finding[] {
  return byCause([...waiting, ...problemsOf(view, waiting)]);
}

export function byCause(problems: readonly Problem[]): readonly Finding[] {
  const rootOf = (effect: Problem): Problem => {
    const at = problems.indexOf(effect);
    const cause = problems.find(
      (one, its) => (one.code !== effect.code || its < at) && explains(one, effect),
    );
    return cause === undefined ? effect : rootOf(cause);
  };
  return [...Map.groupBy(problems, rootOf)].map(([root, all]) => ({
    ...root,
    members: [...new Set(all.flatMap(({ members }) => members))].sort(),
    related: all.filter((one) => one !== root),
  }));
}

function explains(cause: Problem, effect: Problem): boolean {
  return rules.some(
    ({ causes, effects, when = () => true }) =>
      causes.includes(cause.code) && effects.includes(effect.code) && when(cause, effect),
  );
}

/** The lines below a finding's text: its advice, and then each related problem, with its advice unless that has been given. */
export function detailsOf({ advice, related }: Finding): readonly string[] {
  const given = [advice, ...related.map((one) => one.advice)];
  const lines = related.flatMap((one, at) => [
    `Also: ${one.text}`,
    ...(given.indexOf(one.advice) > at ? [`  ${one.advice}`] : []),
  ]);
  return [advice, ...lines];
}
