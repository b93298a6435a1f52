/**
 * An outline of the committed log that outlives log compaction. It shows whether two logs have diverged.
 *
 * Raft rules that out, unless a majority forgets: m1 and m2 start on old copies of their volumes, and elect a leader while m0 is down.
 *
 *   m0       term 2: entries 4 to 30
 *   m1, m2   term 2: entries 4 to 20, term 3: entries 21 to 50
 *
 * A snapshot of m1 would replace the only copy of m0's entries 21 to 30. An outline has only facts about committed entries, so one with
 * gaps may miss a divergence, but never reports a false one.
 */
import { assert } from "../../base/assert.js";
import type { Index, Term } from "../../base/brand.js";
import { crc32c } from "../../base/crc32c.js";
import type { EntryId, RaftLog } from "../raft/raft-log.js";

/** The entries `first` to `last` are committed, and have this term. */
export interface TermSpan {
  readonly term: Term;
  readonly first: Index;
  readonly last: Index;
  /**
   * The checksum of the entry after `first`; 0 if unknown. Both sides can begin the same term at the same index. A leader's first entry is
   * empty, but the next one has a unique request id.
   */
  readonly checksum: number;
}

export type CommittedLog = Pick<RaftLog, "committed" | "firstIndex" | "term" | "entry">;

/** Each handshake carries them. */
export const termSpansMax = 100;
/** Each initial member writes the entries of this term by itself. */
const bootstrapTerm = 1;

export function haveDiverged(one: readonly TermSpan[], other: readonly TermSpan[]): boolean {
  return one.some((a) => other.some((b) => contradict(a, b)));
}

/** The outline of the log that ends with the committed entry `last`. Empty unless `spans` have begun its term by then. */
export function outlineUpTo({ term, index }: EntryId, spans: readonly TermSpan[]): readonly TermSpan[] {
  const at = spans.findIndex((span) => span.term === term && span.first <= index);
  const span = spans[at];
  if (span === undefined) return [];
  return [...spans.slice(0, at), { ...span, last: index, checksum: index > span.first ? span.checksum : 0 }];
}

function contradict(a: TermSpan, b: TermSpan): boolean {
  if (a.term !== b.term) return a.term < b.term ? a.last >= b.first : b.last >= a.first;
  return a.first === b.first && a.checksum !== 0 && b.checksum !== 0 && a.checksum !== b.checksum;
}

export class TermSpans {
  private spans: { -readonly [Field in keyof TermSpan]: TermSpan[Field] }[];

  constructor(stored: readonly TermSpan[] = []) {
    this.spans = stored.map((span) => ({ ...span }));
  }

  get all(): readonly TermSpan[] {
    return this.spans.map((span) => ({ ...span }));
  }

  /** Adds what `log` has committed since the last call. Returns true if more has changed than the end of the last span. */
  follow(log: CommittedLog): boolean {
    const { committed } = log;
    // A crash can lose entries that were committed before this member had written them.
    if (committed < this.last) this.spans = this.spans.filter(({ last }) => last <= committed);
    let isNews = false;
    for (let index = Math.max(this.last + 1, log.firstIndex() - 1); index <= committed; index++)
      isNews = this.add(index, log) || isNews;
    assert(this.last <= committed, "an outline has only committed entries");
    return isNews;
  }

  private get last(): Index {
    return this.spans.at(-1)?.last ?? 0;
  }

  private add(index: Index, log: CommittedLog): boolean {
    const term = log.term(index);
    assert(term !== undefined, "the log has the term of each committed entry since its snapshot");
    assert(index > this.last, "spans ascend, and do not overlap");
    const span = this.spans.at(-1);
    if (span?.term !== term) {
      this.spans = [...this.spans, { term, first: index, last: index, checksum: 0 }].slice(-termSpansMax);
      return true;
    }
    span.last = index;
    if (index !== span.first + 1 || index < log.firstIndex() || term === bootstrapTerm) return false;
    span.checksum = crc32c(log.entry(index).data);
    return true;
  }
}
