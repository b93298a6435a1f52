/**
 * Says what other data are to this store. Whatever deletes or replaces stored data asks here first.
 *
 * Cluster and member ids prove nothing: they derive from flags, so an empty restart and a restored copy have them too. Only random ids
 * count. Example, seen from a store that has written revisions 2 to 9 on timeline a:
 *
 *   a up to 9                    same
 *   a up to 7                    ancestor: a backup, or a standby that lags
 *   a up to 9, then b            descendant: its standby after a switchover
 *   a up to 7, then b            branch: a restored backup, or its standby after a failover that lost 8 and 9
 *   c                            unrelated: the same flags on an empty disk
 *
 * A cluster that serves only etcd's API has no timeline with an id. Its members compare the ids of their data directories instead. Seen
 * from m0, which knows m0 = a, m1 = b and m2 = c:
 *
 *   m0 = a, m1 = b, m3 = d       same: one Raft log
 *   the same, but forced         branch
 *   the same, but logs diverged  branch: a majority has started on old volumes
 *   m1 = x, m2 = y               unrelated: they have lost their disks, and bootstrapped again
 */
import { haveDiverged, type TermSpan } from "../identity/term-spans.js";
import { type History, locate, positionOf } from "./timelines.js";

type Relation = "same" | "ancestor" | "descendant" | "branch" | "unrelated";

/** The data directories that have shared one Raft log (core/identity/lineage.ts). */
export interface Origin {
  /** The data ids, by the hexadecimal id of the member, removed ones included. */
  readonly dataIds: Readonly<Record<string, string>>;
  /** The random id of the last `--force-new-cluster`. "" without one. */
  readonly forcedId: string;
  /** Absent for backups. */
  readonly terms?: readonly TermSpan[];
}

/** What `other` is to `own`. Data without a random id are unrelated to all, because nothing shows where they come from. */
export function relationOf(other: Origin, own: Origin & { timelines?: never }): Relation;
export function relationOf(other: History, own: History & { dataIds?: never }): Relation;
export function relationOf(other: History | Origin, own: History | Origin): Relation {
  return "dataIds" in own ? byDirectories(other as Origin, own) : byTimelines(other as History, own);
}

/**
 * One equal id is no proof: a new cluster notes the id of a survivor that calls it. But a bootstrap takes a majority of new directories,
 * so most ids differ then.
 */
function byDirectories(other: Origin, own: Origin): Relation {
  const shared = Object.keys(own.dataIds).filter((member) => member in other.dataIds);
  const equal = shared.filter((member) => own.dataIds[member] === other.dataIds[member]);
  if (2 * equal.length <= shared.length) return "unrelated";
  const isOneLog = other.forcedId === own.forcedId && !haveDiverged(other.terms ?? [], own.terms ?? []);
  return isOneLog ? "same" : "branch";
}

function byTimelines(other: History, own: History): Relation {
  if (!own.timelines.some(({ id }) => other.timelines.some((timeline) => timeline.id === id)))
    return "unrelated";
  if (includes(own, other)) return includes(other, own) ? "same" : "ancestor";
  return includes(other, own) ? "descendant" : "branch";
}

/** True if data in this relation have every write of the own ones, and may replace them without an operator. */
export function continues(relation: Relation): boolean {
  return relation === "same" || relation === "descendant";
}

function includes(history: History, part: History): boolean {
  return locate(positionOf(part), history).verdict === "included";
}
