/**
 * What the clients together have been told: each acknowledged write, with its revision and the timeline to which it belongs. A
 * timeline begins with a cluster, or with a promotion, and operators see its name in the status. So the chronicle knows what a store
 * must have that says of itself "timeline x up to revision 100, then timeline y".
 *
 * Each write leaves a mark, a key that nobody changes or deletes. So a look at all marks shows which writes are there.
 */
import type { Position } from "../../../src/core/timelines/timelines.js";
import type { StandbyPromoteResponse, StoreHistory } from "../../../src/gen/quorate.js";
import { startMs } from "./cluster.js";
import type { Findings } from "./findings.js";
import type { Origins } from "./origins.js";

export interface Acknowledged {
  /** The name of the write, which is unique. */
  readonly tag: string;
  readonly revision: number;
  /** When its client sent it, and got the answer. */
  readonly sentMs: number;
  readonly atMs: number;
}

/** What a cluster has of a timeline that another one had begun. */
interface Taken {
  readonly isPlanned: boolean;
  readonly revision: number;
  /** It has everything that was written until then. */
  readonly timeMs: number;
}

/** The clocks of all members are right to this degree. */
const clockSlackMs = 5;

export class Chronicle {
  private readonly writes: Acknowledged[] = [];
  /** By the id of the timeline that ended there. */
  private readonly taken = new Map<string, Taken[]>();
  private readonly atStandby = new Set<Acknowledged>();
  /** True while the last command was one for a switchover. */
  private isPlanned = false;
  /** True while a timeline that starts may lack any write, because the operator has not chosen the newest state. */
  isDiscarding = false;
  /** When disks were last given up. Earlier writes may have been on them alone. */
  wipedMs = 0;
  /** When the operator last made one cluster follow the other, and the highest revision until then. */
  private choice = { atMs: 0, revision: 0 };
  /** The timeline that must get no more writes, and since when. */
  private fence: { readonly timeline: string; readonly sinceMs: number } | undefined;
  /** The revisions that the operator has compacted at. */
  readonly compactions = new Set<number>();

  constructor(
    private readonly origins: Origins,
    private readonly findings: Findings,
  ) {
    origins.began = (timelines) => this.begin(timelines);
  }

  acknowledged(write: Acknowledged): void {
    this.writes.push(write);
    const { tag, revision, sentMs } = write;
    const { choice, fence } = this;
    if (sentMs > choice.atMs && revision <= choice.revision)
      this.findings.add(
        "rising",
        `${tag} has revision ${revision}, after a client has seen ${choice.revision}`,
      );
    if (this.origins.timelineOf(tag) === fence?.timeline && sentMs > fence.sinceMs)
      this.findings.add("fenced", `the old primary has accepted ${tag}, although the new one answers`);
    for (const end of this.taken.get(this.origins.timelineOf(write.tag)) ?? []) this.check(write, end);
  }

  /** One cluster is the primary now, and the other one its standby. */
  chosen(atMs: number): void {
    this.choice = { atMs, revision: Math.max(0, ...this.writes.map(({ revision }) => revision)) };
  }

  /** Undefined lifts the fence: the old primary may not reach the new one. */
  setFence(fence: Chronicle["fence"]): void {
    this.fence = fence;
  }

  /** The position of a write. */
  positionOf({ tag, revision }: Acknowledged): Position {
    return { timeline: this.origins.timelineOf(tag), revision };
  }

  /** A standby has said that it has this write on its disks. */
  arrived(write: Acknowledged): void {
    this.atStandby.add(write);
  }

  /** An operator types `promote`. */
  promoting({ isPlanned }: Pick<Taken, "isPlanned">): void {
    this.isPlanned = isPlanned;
  }

  /** An operator lets a cluster accept writes again that was demoted. So its timeline continues, whatever the other one has. */
  resumed(timelines: readonly StoreHistory[]): void {
    const id = timelines.at(-1)?.id ?? "";
    this.taken.set(id, this.taken.get(id)?.filter(({ isPlanned }) => !isPlanned) ?? []);
  }

  /** What `promote` prints must be what the cluster has. */
  printed({ revision, timeMs }: StandbyPromoteResponse): void {
    const ends = [...this.taken.values()].flat();
    if (ends.some((end) => end.revision === Number(revision) && end.timeMs === Number(timeMs))) return;
    const text = `promote prints revision ${revision} and ${seconds(Number(timeMs))}, where no timeline ends`;
    this.findings.add("printed loss", text);
  }

  /** The acknowledged writes that a store with these timelines must have at `revision`. */
  expected(timelines: readonly StoreHistory[], revision: number): readonly Acknowledged[] {
    const last = new Map(timelines.map(({ id, lastRevision }) => [id, Number(lastRevision)]));
    return this.writes.filter((write) => {
      const end = last.get(this.origins.timelineOf(write.tag));
      return end !== undefined && write.revision <= (end === 0 ? revision : Math.min(end, revision));
    });
  }

  get all(): readonly Acknowledged[] {
    return this.writes;
  }

  private begin(timelines: readonly StoreHistory[]): void {
    if (this.isDiscarding) return;
    const { id, lastRevision, endedMs } = timelines.at(-2)!;
    // One that leaves out revisions is the late effect of an earlier command.
    const isPlanned = this.isPlanned && timelines.at(-1)!.firstRevision === 0n;
    const end = { isPlanned, revision: Number(lastRevision), timeMs: Number(endedMs) };
    this.taken.set(id, [...(this.taken.get(id) ?? []), end]);
    for (const write of this.writes) if (this.origins.timelineOf(write.tag) === id) this.check(write, end);
  }

  private check(write: Acknowledged, end: Taken): void {
    const { tag, revision, atMs } = write;
    if (revision <= end.revision) return;
    if (this.atStandby.has(write)) {
      const text = `${tag} of revision ${revision} was at a standby, and the next cluster begins after ${end.revision}`;
      this.findings.add("waited for", text);
    }
    if (end.isPlanned) {
      const text = `${tag} was acknowledged at revision ${revision}, and the next cluster begins after ${end.revision}`;
      this.findings.add("switchover", text);
    } else if (atMs < end.timeMs - clockSlackMs) {
      const text = `${tag} was acknowledged at ${seconds(atMs)}, and is missing in the next cluster, which has "everything until ${seconds(end.timeMs)}"`;
      this.findings.add("printed loss", text);
    }
  }
}

/** A time for people: the run begins at 0. */
export function seconds(ms: number): string {
  return `${((ms - startMs) / 1_000).toFixed(3)} s`;
}
