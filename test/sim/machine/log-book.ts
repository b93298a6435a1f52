/**
 * Records which log entries of one member are durable, independent of what the member itself assumes. It stays when a
 * process dies, so a start can be checked: nothing that was durable may be missing.
 */
import type { Index, MemberId, Term } from "../../../src/base/brand.js";
import type { LogAppend, RecoveredLog } from "../../../src/core/ports/durable-log.js";
import { noMember } from "../../../src/core/raft/message.js";
import type { Entry, HardState } from "../../../src/core/raft/types.js";
import { Violation } from "../checks/violation.js";
import type { LogWatch } from "./simulated-log.js";

export interface EntryWatch {
  /** An entry was written. `termBefore` is the term of the entry before it, or undefined if it is unknown. */
  entry(entry: Entry, termBefore: Term | undefined): void;
  truncated(): void;
}

/** The terms of the entries after index `base`. */
class Terms {
  base: Index = 0;
  private terms: Term[] = [];

  get lastIndex(): Index {
    return this.base + this.terms.length;
  }

  /** The term of an entry. Undefined up to the base, and after the last entry. */
  at(index: Index): Term | undefined {
    return index > this.base ? this.terms[index - this.base - 1] : undefined;
  }

  /** True if the log has this entry, or a snapshot that contains it. */
  holds(index: Index, term: Term): boolean {
    return index <= this.base || this.at(index) === term;
  }

  put(index: Index, term: Term): void {
    if (index <= this.base) return;
    this.terms.length = index - this.base - 1;
    this.terms.push(term);
  }

  snapshotRecord(index: Index, term: Term): void {
    const replaces = index > this.lastIndex || (index > this.base && this.at(index) !== term);
    if (replaces) this.reset(index);
  }

  reset(base: Index): void {
    this.base = base;
    this.terms = [];
  }
}

export class LogBook implements LogWatch {
  private readonly present = new Terms();
  private readonly durable = new Terms();
  private durableState: HardState = { term: 0, vote: 0n, commit: 0 };
  private unsynced: LogAppend[] = [];

  constructor(
    private readonly member: string,
    private readonly entries: EntryWatch,
  ) {}

  /** True if this entry, or a snapshot that contains it, would survive a power failure now. */
  holds(index: Index, term: Term): boolean {
    return this.durable.holds(index, term);
  }

  written(append: LogAppend): void {
    this.unsynced.push(append);
    put(this.present, append, this.entries);
  }

  synced(count: number): void {
    for (const append of this.unsynced.splice(0, count)) {
      put(this.durable, append, undefined);
      if (append.hardState !== undefined) this.durableState = append.hardState;
    }
  }

  /** The index of the last durable entry. */
  get durableIndex(): Index {
    return this.durable.lastIndex;
  }

  /** The newest durable term. */
  get durableTerm(): Term {
    return this.durableState.term;
  }

  /** Call this when a start has read the log. Throws Violation if durable data is missing. */
  recovered(recovered: RecoveredLog): void {
    const { snapshotRecord, entries, hardState } = recovered;
    this.check(recovered);
    this.present.reset(snapshotRecord.index);
    this.durable.reset(snapshotRecord.index);
    for (const entry of entries) {
      this.present.put(entry.index, entry.term);
      this.durable.put(entry.index, entry.term);
    }
    this.durableState = hardState;
    this.unsynced = [];
  }

  /** Call this when a process has started with this term and vote. Throws Violation if it lost a durable vote or term. */
  started(term: Term, vote: MemberId): void {
    const { durableState, member } = this;
    const forgot = durableState.vote !== noMember && term === durableState.term && vote !== durableState.vote;
    if (!forgot && term >= durableState.term) return;
    const text = `${member} started with vote ${vote} in term ${term}, its disk has ${durableState.vote} in term ${durableState.term}`;
    throw new Violation("durable vote", text);
  }

  private check({ snapshotRecord, entries, hardState }: RecoveredLog): void {
    const { durable, durableState, member } = this;
    for (let index = Math.max(durable.base, snapshotRecord.index) + 1; index <= durable.lastIndex; index++) {
      const found = entries[index - snapshotRecord.index - 1]?.term;
      if (found === durable.at(index)) continue;
      // An unsynced later record may have replaced the last entries, but only with entries of a newer term.
      if (found !== undefined && found > durable.at(index)!) return;
      const text = `entry ${index} of term ${durable.at(index)} was durable on ${member}, but the start found term ${found}`;
      throw new Violation("durable log", text);
    }
    const { term, vote } = durableState;
    if (hardState.term < term || (hardState.term === term && vote !== 0n && hardState.vote !== vote)) {
      const text = `the vote of ${member} for ${vote} in term ${term} was durable, but the start found ${hardState.vote} in term ${hardState.term}`;
      throw new Violation("durable vote", text);
    }
  }
}

/** Adds the entries, then the mark. A mark directly before the entries is added first, like in the real log. */
function put(terms: Terms, { entries, snapshotRecord }: LogAppend, watch: EntryWatch | undefined): void {
  const first = entries[0];
  const markLeads = snapshotRecord !== undefined && first?.index === snapshotRecord.index + 1;
  if (markLeads) terms.snapshotRecord(snapshotRecord.index, snapshotRecord.term);
  if (first !== undefined && first.index <= terms.lastIndex && first.index > terms.base) watch?.truncated();
  for (const entry of entries) {
    watch?.entry(entry, terms.at(entry.index - 1));
    terms.put(entry.index, entry.term);
  }
  if (snapshotRecord !== undefined && !markLeads)
    terms.snapshotRecord(snapshotRecord.index, snapshotRecord.term);
}
