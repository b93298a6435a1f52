/**
 * To which timeline each write belongs. A client cannot know it, because an answer may come late, when its cluster has begun another
 * timeline already. So the members are watched: a write belongs to the timeline that their store names when they apply it.
 */
import { newTimeline } from "../../../src/core/timelines/timelines.js";
import type { StoreHistory } from "../../../src/gen/quorate.js";

/** Keys with this prefix are the marks that writes leave, one for each (chronicle.ts). */
export const markPrefix = "w/";
const markIn = /w\/(\w+\.\d+)/;
/** A cluster has no name for its timeline before the first standby comes. */
const unnamed = "";

export class Origins {
  private readonly byTag = new Map<string, string>();
  private readonly seen = new Set<string>();
  /** By cluster: the writes since its restore, until its timeline has an id. */
  private readonly provisional = new Map<object, string[]>();
  private firstId: string | undefined;
  /** Called once for each timeline that begins with a promotion, a restore or a forced cluster. `timelines` ends with it. */
  began: (timelines: readonly StoreHistory[]) => void = () => {};

  /** A member of a cluster that accepts writes has applied an entry. */
  applied(text: string, timelines: readonly StoreHistory[], cluster: object): void {
    const newest = timelines.at(-1);
    const tag = markIn.exec(text)?.[1];
    const early = this.provisional.get(cluster) ?? [];
    if (newest?.isProvisional === true) {
      if (tag !== undefined && !this.byTag.has(tag)) this.provisional.set(cluster, [...early, tag]);
    } else if (newest !== undefined) for (const one of early.splice(0)) this.byTag.set(one, newest.id);
    if (newest !== undefined && !this.seen.has(newest.id)) {
      this.seen.add(newest.id);
      this.firstId ??= newest.id;
      if (timelines.length > 1) this.began(timelines);
    }
    if (tag !== undefined && !this.byTag.has(tag)) this.byTag.set(tag, newest?.id ?? unnamed);
  }

  /** The timelines of a store from before the first one had an id. */
  get first(): readonly StoreHistory[] {
    return [newTimeline(this.firstId ?? unnamed)];
  }

  /** The id of the timeline in which this write was applied first. */
  timelineOf(tag: string): string {
    return this.byTag.get(tag) || (this.firstId ?? unnamed);
  }
}
