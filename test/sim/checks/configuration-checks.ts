/**
 * Checks each configuration when the first member applies it: a removed member stays out, and a learner gets a vote only when
 * it has most of the log.
 */
import type { Index, MemberId } from "../../../src/base/brand.js";
import type { ConfState } from "../../../src/core/raft/types.js";
import type { LogBook } from "../machine/log-book.js";
import type { History } from "./history.js";
import { Violation } from "./violation.js";

export interface ConfigurationChecksDeps {
  readonly history: History;
  readonly books: ReadonlyMap<MemberId, LogBook>;
}

/** The leader asks for nine tenths of its own log. */
const logPart = 0.9;
/** Entries that may have been appended after the leader looked. */
const entriesSince = 50;

export class ConfigurationChecks {
  private readonly gone = new Set<MemberId>();

  constructor(private readonly deps: ConfigurationChecksDeps) {}

  /** `member` has applied a configuration at `index`. Throws Violation. */
  configured(member: string, index: Index, confState: ConfState): void {
    const { history } = this.deps;
    if (index > history.configurationIndex) this.changed(history.configuration, confState, index);
    history.configure(member, index, confState);
  }

  private changed(before: ConfState, after: ConfState, index: Index): void {
    const present = membersOf(after);
    for (const id of membersOf(before)) if (!present.has(id)) this.gone.add(id);
    for (const id of present)
      if (this.gone.has(id))
        throw new Violation("removed for ever", `${id} is a member again at index ${index}`);
    for (const id of after.voters) {
      if (!before.learners.includes(id)) continue;
      const last = this.deps.books.get(id)?.durableIndex ?? 0;
      if (last + entriesSince < logPart * index)
        throw new Violation(
          "promoted in time",
          `${id} has ${last} entries when it gets a vote at index ${index}`,
        );
    }
  }
}

function membersOf({ voters, learners, votersOutgoing, learnersNext }: ConfState): ReadonlySet<MemberId> {
  return new Set([...voters, ...learners, ...votersOutgoing, ...learnersNext]);
}
