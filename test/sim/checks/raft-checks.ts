/**
 * Checks the guarantees of Raft (thesis, figure 3.2) on every member after every event: election safety, log matching,
 * leader completeness and state machine safety. It also checks that committed entries are durable on a quorum.
 */
import type { Index, MemberId, Term } from "../../../src/base/brand.js";
import { copyBytes, equalBytes } from "../../../src/base/bytes.js";
import type { Message } from "../../../src/core/raft/message.js";
import type { RaftNode } from "../../../src/core/raft/node.js";
import type { Role } from "../../../src/core/raft/state.js";
import { type ConfState, type Entry, EntryType } from "../../../src/core/raft/types.js";
import type { EntryWatch, LogBook } from "../machine/log-book.js";
import type { Coverage } from "./coverage.js";
import type { History } from "./history.js";
import { Violation } from "./violation.js";

/** The state of one process at the last check. */
export interface Seen {
  term: Term;
  role: Role;
  commit: Index;
  lastIndex: Index;
  config: ConfState;
}

export function initialSeen(raft: RaftNode): Seen {
  const { term, role, tracker } = raft.state;
  // Start at the first entry in the log, so that entries that a start considers committed are checked too.
  return { term, role, commit: raft.state.log.firstIndex() - 1, lastIndex: 0, config: tracker.config };
}

export interface RaftChecksDeps {
  readonly history: History;
  readonly coverage: Coverage;
}

export class RaftChecks implements EntryWatch {
  /** Each machine adds the book of its log. */
  readonly books = new Map<MemberId, LogBook>();
  private readonly leaders = new Map<Term, MemberId>();
  private readonly votes = new Map<string, MemberId>();
  /** The data of every entry that was ever written, by index and term, with the term of the entry before it. */
  private readonly written = new Map<number, { readonly data: Uint8Array; termBefore: Term | undefined }>();

  constructor(private readonly deps: RaftChecksDeps) {}

  /** Checks the changes of a member since the last call. Throws Violation. */
  afterEvent(raft: RaftNode, seen: Seen): void {
    const { state } = raft;
    const { term, role } = state;
    const { committed } = state.log;
    if (committed !== seen.commit) this.commitAdvanced(raft, seen);
    const lastIndex = state.log.lastIndex();
    if (role === "leader" && lastIndex !== seen.lastIndex) this.checkOneChange(raft);
    seen.lastIndex = lastIndex;
    if (role !== seen.role || term !== seen.term) {
      if (role === "leader") this.elected(raft);
      else if (seen.role === "leader") this.deps.coverage.hit("leader/deposed");
      seen.role = role;
      seen.term = term;
    }
    seen.config = state.tracker.config;
  }

  /**
   * Call this when a member sends a message. Throws Violation if a member votes for two candidates in one term, or if a
   * candidate asks for votes before its term is durable. After a crash, such a candidate could win the same term twice.
   */
  sent(message: Message): void {
    if (message.type === "MsgVote") {
      const durable = this.books.get(message.from)!.durableTerm;
      if (durable >= message.term) return;
      const text = `${message.from} asks for votes in term ${message.term}, but its durable term is ${durable}`;
      throw new Violation("candidate's term is durable", text);
    }
    if (message.type !== "MsgVoteResp" || message.reject) return;
    const key = `${message.from} in ${message.term}`;
    const before = this.votes.get(key);
    if (before !== undefined && before !== message.to) {
      throw new Violation(
        "one vote a term",
        `${message.from} voted for ${before} and for ${message.to} in term ${message.term}`,
      );
    }
    this.votes.set(key, message.to);
  }

  truncated(): void {
    this.deps.coverage.hit("log/conflict truncated");
  }

  /**
   * Checks log matching by induction: all entries with the same index and term must have the same data, and the same term
   * in the entry before them.
   */
  entry(entry: Entry, termBefore: Term | undefined): void {
    const key = entry.index * 2 ** 20 + entry.term;
    const known = this.written.get(key);
    if (known === undefined) {
      // The memory of an entry is used again when its member drops it.
      this.written.set(key, { data: copyBytes(entry.data), termBefore });
      return;
    }
    const sameBefore =
      known.termBefore === undefined || termBefore === undefined || known.termBefore === termBefore;
    known.termBefore ??= termBefore;
    if (sameBefore && equalBytes(known.data, entry.data)) return;
    throw new Violation(
      "log matching",
      `there are two different entries at index ${entry.index} of term ${entry.term}`,
    );
  }

  /** With two changes of the members under way, there could be two majorities without a common member. */
  private checkOneChange({ state: { log, id } }: RaftNode): void {
    let changes = 0;
    for (let index = this.deps.history.lastIndex + 1; index <= log.lastIndex(); index++) {
      if (log.entry(index).type !== EntryType.Normal) changes++;
    }
    if (changes > 1)
      throw new Violation(
        "one change at a time",
        `leader ${id} has ${changes} changes that are not committed`,
      );
  }

  private elected({ state }: RaftNode): void {
    const { history, coverage } = this.deps;
    const { term, id, log } = state;
    const other = this.leaders.get(term);
    if (other !== undefined && other !== id) {
      throw new Violation("election safety", `${other} and ${id} are both leader in term ${term}`);
    }
    this.leaders.set(term, id);
    coverage.hit("leader/elected");
    for (let index = log.firstIndex(); index <= history.lastIndex; index++) {
      const { entry, committedIn } = history.committed(index)!;
      if (committedIn >= term || log.term(index) === entry.term) continue;
      const text = `leader ${id} of term ${term} does not have entry ${index}, which was committed in term ${committedIn}`;
      throw new Violation("leader completeness", text);
    }
  }

  private commitAdvanced({ state }: RaftNode, seen: Seen): void {
    const { history } = this.deps;
    const { log, term, id } = state;
    const name = id.toString(16);
    const from = Math.max(seen.commit + 1, log.firstIndex());
    const isNews = log.committed > history.lastIndex;
    for (let index = from; index <= log.committed; index++) history.commit(name, log.entry(index), term);
    // A follower commits what was announced in the leader's configuration, which it may not have applied yet.
    const announcedIn = state.early.announced >= log.committed ? [history.configuration] : [];
    const configs = [state.tracker.config, seen.config, ...announcedIn];
    if (isNews) this.checkDurable(log.committed, log.term(log.committed)!, configs);
    const ledBefore = state.role === "leader" && seen.role === "leader" && seen.term === term;
    if (ledBefore && log.term(log.committed) !== term) {
      const text = `leader ${name} of term ${term} committed index ${log.committed}, an entry of an earlier term`;
      throw new Violation("commits only its own term", text);
    }
    seen.commit = log.committed;
  }

  /** The event may have changed the configuration after the commit, so a quorum of either configuration is enough. */
  private checkDurable(index: Index, term: Term, configs: readonly ConfState[]): void {
    const holds = (id: MemberId): boolean => this.books.get(id)?.holds(index, term) ?? false;
    const enough = (voters: readonly MemberId[]): boolean =>
      voters.length === 0 || voters.filter(holds).length > voters.length / 2;
    if (configs.some(({ voters, votersOutgoing }) => enough(voters) && enough(votersOutgoing))) return;
    const at = [...this.books.keys()].filter(holds).join(", ") || "no member";
    throw new Violation(
      "committed is durable",
      `entry ${index} of term ${term} is committed, but durable only on ${at}`,
    );
  }
}
