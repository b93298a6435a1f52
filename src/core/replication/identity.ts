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
 */
import { type History, locate, positionOf } from "./timelines.js";

export type Relation = "same" | "ancestor" | "descendant" | "branch" | "unrelated";

/** What `other` is to `own`. Data without a random id are unrelated to all, because nothing shows where they come from. */
export function relationOf(other: History, own: History): Relation {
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
