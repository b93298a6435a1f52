/** One summary for each revision, the newest first. A source reads only forwards, so this goes back in growing windows. */
import { bytesToLatin1, latin1ToBytes } from "../../base/bytes.js";
import type { ChangeKind } from "../../base/exchange/verdict.js";
import { strictText } from "../../base/text/readable-text.js";
import type { KeyChange, RevisionPart } from "./change-source.js";
import { changesOf, type History, runsBack } from "./history.js";

const firstWindowRevisions = 64n;
/** Each window costs a watch, for which etcd takes 100 ms. */
const windowGrowth = 4n;
/** Of a window with more revisions, the older ones are read again. */
const heldMax = 10_000;

export const pastVerbs = { create: "created", change: "changed", delete: "deleted" } as const;

export function kindOf({ before, after }: KeyChange): ChangeKind {
  if (after === undefined) return "delete";
  return before === undefined ? "create" : "change";
}

/** Counts changes, and finds the beginning that their keys share. */
export class Tally {
  readonly counts: Record<ChangeKind, number> = { create: 0, change: 0, delete: 0 };
  private shared: string | undefined;

  /** `key`: as latin1. */
  add(kind: ChangeKind, key: string): void {
    this.counts[kind]++;
    this.shared ??= key;
    if (key.startsWith(this.shared)) return;
    let length = 0;
    while (key[length] === this.shared[length]) length++;
    this.shared = key.slice(0, length);
  }

  get size(): number {
    return this.counts.create + this.counts.change + this.counts.delete;
  }

  /** The key, if there is only one. Keys may differ within a character of up to four bytes, which is then left out. */
  get prefix(): Uint8Array {
    const bytes = latin1ToBytes(this.shared ?? "");
    if (this.size === 1) return bytes;
    const cuts = [0, 1, 2, 3].map((cut) => bytes.subarray(0, Math.max(1, bytes.length - cut)));
    return cuts.find((cut) => strictText(cut) !== undefined) ?? bytes;
  }

  /** "deleted shop/a", or "created 2 and deleted 515 keys under shop/". */
  text(verbs: Readonly<Record<ChangeKind, string>>, nameOf: (key: Uint8Array) => string): string {
    const kinds = (["create", "change", "delete"] as const).filter((kind) => this.counts[kind] > 0);
    const name = nameOf(this.prefix);
    if (this.size === 1) return `${verbs[kinds[0]!]} ${name}`;
    // Intl.ListFormat would take longer to load than a small undo takes.
    const counted = kinds.map((kind) => `${verbs[kind]} ${this.counts[kind]}`);
    const parts = [counted.slice(0, -1).join(", "), counted.at(-1)].filter(Boolean).join(" and ");
    const noun = this.counts[kinds.at(-1)!] === 1 ? "key" : "keys";
    return `${parts} ${noun}${name === "" ? "" : ` under ${name}`}`;
  }
}

export class Summary extends Tally {
  /** Number of deleted keys that had a lease. */
  deletedLeased = 0;
  /** Unix time in ms, if the source knows it. */
  timeMs: number | undefined;

  constructor(readonly revision: bigint) {
    super();
  }

  /** "deleted 515 keys under shop/ (2 with a lease)" */
  describe(nameOf: (key: Uint8Array) => string): string {
    return (
      this.text(pastVerbs, nameOf) + (this.deletedLeased > 0 ? ` (${this.deletedLeased} with a lease)` : "")
    );
  }

  take({ changes, timeMs }: RevisionPart): void {
    this.timeMs ??= timeMs;
    for (const change of changes) {
      this.add(kindOf(change), bytesToLatin1(change.key));
      if (change.after === undefined && change.before?.lease !== 0n) this.deletedLeased++;
    }
  }
}

export interface SummaryQuery {
  /** The oldest revision. */
  readonly from: bigint;
  readonly limit: number;
  /** Only revisions that deleted a key without a lease. */
  readonly onlyDeletions: boolean;
  /** Called for each revision that was read. */
  readonly onRead?: () => void;
}

/** Yields the summaries of each window that has some. Errors: those of the source. */
export async function* newestSummaries(
  history: History,
  query: SummaryQuery,
): AsyncGenerator<readonly Summary[], void, undefined> {
  let { limit } = query;
  for await (const [first, last] of runsBack(history, query.from)) {
    for (let [to, size] = [last, firstWindowRevisions]; to >= first;) {
      const from = to - size < first ? first : to - size + 1n;
      const wanted = Math.min(limit, heldMax);
      const found = await newestInWindow(history, { ...query, from, limit: wanted }, to);
      if (found.length > 0) yield found;
      limit -= found.length;
      if (limit === 0) return;
      const next = (found.length === wanted ? found.at(-1)!.revision : from) - 1n;
      size = (to - next) * (found.length === wanted ? 1n : windowGrowth);
      to = next;
    }
  }
}

async function newestInWindow(
  history: History,
  query: SummaryQuery,
  to: bigint,
): Promise<readonly Summary[]> {
  const found: Summary[] = [];
  for await (const summary of summariesOf(history, query.from, to)) {
    query.onRead?.();
    if (query.onlyDeletions && summary.counts.delete === summary.deletedLeased) continue;
    if (found.push(summary) === 2 * query.limit) found.splice(0, query.limit);
  }
  return found.slice(-query.limit).reverse();
}

/** Oldest first. */
async function* summariesOf(
  history: History,
  from: bigint,
  to: bigint,
): AsyncGenerator<Summary, void, undefined> {
  let summary: Summary | undefined;
  for await (const part of changesOf(history, from, to)) {
    if (summary !== undefined && summary.revision !== part.revision) yield summary;
    if (summary?.revision !== part.revision) summary = new Summary(part.revision);
    summary.take(part);
  }
  if (summary !== undefined) yield summary;
}
