/** Finds the members whose clocks are wrong. Members compare their clocks with each other, so that of this machine does not matter. */
import { formatDurationMs } from "../base/go/values.js";
import { type MemberView, type Problem, shownName } from "./cluster-view.js";

const differenceMsMax = 1_000;
const dayMs = 86_400_000;
const advice =
  "Synchronize the host's clock with NTP (timedatectl, chronyc tracking). Certificates and the times in logs and backups depend on it";

interface Clock {
  readonly name: string;
  readonly atMs: number;
}

export function clockProblems(members: readonly MemberView[]): readonly Problem[] {
  const clocks = comparedClocks(members);
  const problem = { code: "clock_skewed", advice, page: "members" } as const;
  const wrong = wrongClocks(clocks);
  if (wrong === undefined) {
    const names = clocks.map(({ name }) => name);
    const times = clocks.map(({ atMs }) => atMs);
    const text = `The clocks of ${names.join(", ")} differ by up to ${shown(Math.max(...times) - Math.min(...times))}`;
    return [{ ...problem, members: names, text }];
  }
  return wrong.map(({ name, atMs }) => ({
    ...problem,
    members: [name],
    text: `The clock of ${name} is ${shown(Math.abs(atMs))} ${atMs > 0 ? "ahead of" : "behind"} the others`,
  }));
}

/** The members with their certificates as the clocks of the majority see them, so that a wrong clock makes none look expired. */
export function withRightClocks(members: readonly MemberView[]): readonly MemberView[] {
  const wrong = wrongClocks(comparedClocks(members));
  return members.map((member) => {
    const { certificates } = member;
    const aheadMs = wrong?.find(({ name }) => name === shownName(member))?.atMs;
    if (certificates === undefined || aheadMs === undefined) return member;
    // The member has chosen the due ones among its clients itself.
    const clients = aheadMs > dayMs && { clients: [], moreClients: 0 };
    return { ...member, certificates: { ...certificates, ...clients, nowMs: certificates.nowMs - aheadMs } };
  });
}

/** The clocks that differ from those of the majority, as the majority sees them. Undefined if no majority agrees. */
function wrongClocks(clocks: readonly Clock[]): readonly Clock[] | undefined {
  if (clocks.length === 0) return [];
  const near = (a: number, b: number): boolean => Math.abs(a - b) <= differenceMsMax;
  const agreeing = clocks.map(({ atMs }) => clocks.filter((other) => near(atMs, other.atMs)).length);
  const most = Math.max(...agreeing);
  if (2 * most <= clocks.length) return undefined;
  const rightMs = clocks[agreeing.indexOf(most)]!.atMs;
  return clocks
    .filter(({ atMs }) => !near(atMs, rightMs))
    .map(({ name, atMs }) => ({ name, atMs: atMs - rightMs }));
}

/** All clocks as one member sees them: the one that has compared most. */
function comparedClocks(members: readonly MemberView[]): readonly Clock[] {
  const seenBy = members.map(({ id, clocks }) =>
    members.flatMap((member) => {
      const atMs = member.id === id ? 0 : clocks?.get(member.id);
      return atMs === undefined ? [] : [{ name: shownName(member), atMs }];
    }),
  );
  return seenBy.reduce((most, seen) => (seen.length > most.length ? seen : most), []);
}

function shown(ms: number): string {
  return formatDurationMs(1_000 * Math.round(ms / 1_000));
}
