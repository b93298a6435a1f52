/** Finds the members whose clocks are wrong. Members compare their clocks with each other, so that of this machine does not matter. */
import { formatDurationMs } from "../base/go/values.js";
import { type MemberView, type Problem, shownName } from "./cluster-view.js";

const differenceMsMax = 1_000;
const advice =
  "Synchronize the host's clock with NTP (timedatectl, chronyc tracking). Certificates and the times in logs and backups depend on it";

export function clockProblems(members: readonly MemberView[]): readonly Problem[] {
  const clocks = comparedClocks(members);
  const near = (a: number, b: number): boolean => Math.abs(a - b) <= differenceMsMax;
  const agreeing = clocks.map(({ atMs }) => clocks.filter((other) => near(atMs, other.atMs)).length);
  const most = Math.max(0, ...agreeing);
  if (most === clocks.length) return [];
  if (2 * most <= clocks.length) {
    const names = clocks.map(({ name }) => name);
    const times = clocks.map(({ atMs }) => atMs);
    const text = `The clocks of ${names.join(", ")} differ by up to ${shown(Math.max(...times) - Math.min(...times))}`;
    return [{ code: "clock_skewed", members: names, text, advice, page: "members" }];
  }
  const right = clocks[agreeing.indexOf(most)]!.atMs;
  return clocks
    .filter(({ atMs }) => !near(atMs, right))
    .map(({ name, atMs }) => ({
      code: "clock_skewed",
      members: [name],
      text: `The clock of ${name} is ${shown(Math.abs(atMs - right))} ${atMs > right ? "ahead of" : "behind"} the others`,
      advice,
      page: "members",
    }));
}

/** All clocks as one member sees them: the one that has compared most. */
function comparedClocks(
  members: readonly MemberView[],
): readonly { readonly name: string; readonly atMs: number }[] {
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
