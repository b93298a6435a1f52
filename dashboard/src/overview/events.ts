/** What happened in the last hour, read from the samples of all members: new leaders, alarms, lost links and pauses. */
import { type MemberView, shownName } from "../../../src/diagnosis/cluster-view.js";
import type { History, Sample } from "./load-sample.js";

interface ClusterEvent {
  readonly atMs: number;
  readonly text: string;
}

/** A member that sends no samples for so long was stopped, or hung. */
const pauseMs = 25_000;

/** The newest first. */
export function clusterEventsOf(members: readonly MemberView[], history: History): readonly ClusterEvent[] {
  const nameOf = (id: string): string =>
    shownName(members.find((member) => member.id === id) ?? { name: "a removed member" });
  const all = members.flatMap(({ id }) => {
    const samples = history.get(id) ?? [];
    return samples.slice(1).map((now, at) => ({ id, before: samples[at]!, now }));
  });
  const firstMs = Math.min(...[...history.values()].map((samples) => samples[0]?.atMs ?? Infinity));
  const happenings: ClusterEvent[] = members.flatMap((member) => {
    const atMs = history.get(member.id)?.[0]?.atMs ?? firstMs;
    return atMs - firstMs > pauseMs ? [{ atMs, text: `${shownName(member)} started` }] : [];
  });
  /** Several members see the same, so each text counts once. */
  const add = ({ atMs }: Sample, text: string): void => {
    if (!happenings.some((other) => other.text === text && Math.abs(other.atMs - atMs) < pauseMs))
      happenings.push({ atMs, text });
  };
  for (const { id, before, now } of all.toSorted((a, b) => a.now.atMs - b.now.atMs)) {
    if (now.atMs - before.atMs > pauseMs) add(now, `${nameOf(id)} is back`);
    if (now.leader !== before.leader)
      add(now, now.leader === "0" ? "no leader" : `${nameOf(now.leader)} leads`);
    for (const alarm of added(before.alarms, now.alarms)) add(now, `alarm ${alarm}`);
    for (const alarm of added(now.alarms, before.alarms)) add(now, `alarm ${alarm} is over`);
    for (const other of added(before.unreachable, now.unreachable)) add(now, `${nameOf(other)} lost a link`);
  }
  return happenings.toSorted((a, b) => b.atMs - a.atMs);
}

function added(before: readonly string[], now: readonly string[]): readonly string[] {
  return now.filter((one) => !before.includes(one));
}
