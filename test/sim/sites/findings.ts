/**
 * The promises of a second site, by name. A run continues after one of them was broken, because the others may hold. So a run says
 * for each promise whether it held, and where it was broken first.
 */

import { linesReported } from "../runner/run.js";
import type { Trace } from "../trace.js";

const promises = {
  "one value": "no revision has two values in the eyes of one client",
  compare: "no compare on a revision succeeds on another value than its client has seen there",
  watch: "a watch that goes on elsewhere misses nothing, or is told to read everything again",
  switchover: "no write is lost in a switchover",
  "printed loss": "after a loss, exactly the writes after the printed time and revision are missing",
  "waited for": "a write is not lost if its client has waited until a standby had it",
  "given up": "no acknowledged write is dropped that is in no file of given-up writes",
  promotable: "once the first store was complete, there is always a cluster that can be promoted",
  "whole reads": "no read shows an empty or half store, or keys of two timelines",
  "two active": "two clusters that both take writes and can reach each other say so within some seconds",
  age: "a standby has everything that is older than its age",
  "lost wait": "a wait for a write that was lost fails",
  timeline: "a position is included in a history exactly if the store has the write there",
  rising: "after the operator has ended a split brain, writes get higher revisions than all before",
  fenced: "a primary that returns accepts no write while its promoted standby answers",
  noticed: "of two related primaries that can talk, one stops within a bound, or both report the split brain",
  stopped: "a replaced primary that can talk to a site that knows it stops within a bound",
  service: "a site that cannot be asked costs the primary no more than a bounded wait",
  undecided: "a restore demotes nobody, and no site stops for one that is not on its list",
  seeded: "a restored site with the flag and without a write follows a primary that has all its data",
  "newer data": "a standby keeps the writes that its restored primary lacks, and says that it waits",
  "at risk": "a primary that cannot ask its standby reports it",
  retention: "compaction by revision keeps that many writes",
  snapshot: "a snapshot has the revision and the writes of its member",
  backup: "backups restore a state that the cluster had or refuse, and the primary's have every write",
  "way back": "in the end, one cluster accepts writes and the other follows it",
  hashes: "in the end, both clusters have the same hash and the same users",
} as const;

export type Promised = keyof typeof promises;
export const promiseNames = Object.keys(promises) as Promised[];

interface Finding {
  readonly check: Promised;
  readonly message: string;
  /** The end of the trace at that moment. */
  readonly lines: readonly string[];
}

export class Findings {
  private readonly byPromise = new Map<Promised, Finding>();
  private readonly waived = new Set<Promised>();

  constructor(private readonly trace: Trace) {}

  /** In the order in which they were found. */
  get all(): readonly Finding[] {
    return [...this.byPromise.values()];
  }

  has(promise: Promised): boolean {
    return this.byPromise.has(promise);
  }

  /** The operator has done something after which the manual no longer makes these promises. */
  waive(...names: readonly Promised[]): void {
    for (const name of names) this.waived.add(name);
  }

  /** A promise is broken. Only the first time counts. */
  add(promise: Promised, text: string): void {
    if (this.has(promise) || this.waived.has(promise)) return;
    const message = `${promise}: ${text}`;
    this.trace.event(`VIOLATION ${message}`);
    this.byPromise.set(promise, { check: promise, message, lines: this.trace.last(linesReported) });
  }
}
