/**
 * Compares each answer of one watch with the history, also when the watch moves to other members.
 *
 * After an answer, the watch has received everything up to the revision in its header. So the events of an answer must be
 * exactly the changes of its keys after the previous answer, up to that revision. This covers all guarantees of etcd:
 * *ordered*, *unique*, *reliable*, *atomic*, *resumable*, *bookmarkable* and *filtered*. A violation has the name of the
 * first guarantee that was broken. cluster-test/checkers/watch-checker.ts uses the same names, but checks at the end of a run,
 * because it has no history before.
 */
import { equalBytes } from "../../../src/base/bytes.js";
import { decodeKeyValue, storedKey } from "../../../src/core/mvcc/key-value.js";
import type { WatchEvent, WatchSpec } from "../clients/watch-wire.js";
import type { Coverage } from "./coverage.js";
import type { History, Write } from "./history.js";
import { Violation } from "./violation.js";

export interface WatchCheckDeps {
  readonly history: History;
  readonly coverage: Coverage;
}

export class WatchCheck {
  /** The watch has received all events below this revision. Undefined until the service has set the first revision. */
  next: number | undefined;

  constructor(
    readonly name: string,
    readonly spec: WatchSpec,
    startRevision: number,
    private readonly deps: WatchCheckDeps,
  ) {
    this.next = startRevision === 0 ? undefined : startRevision;
  }

  /** The watch was created by a member whose store is at `revision`. */
  created(revision: number): void {
    this.next ??= revision + 1;
  }

  /** Checks a complete answer. `compacted` is the compacted revision of the member that sent it. Throws Violation. */
  events(events: readonly WatchEvent[], revision: number, compacted: number): void {
    if (revision > this.deps.history.revision)
      throw this.breach("true", `the header has revision ${revision}, which does not exist yet`);
    const expected = this.expected(revision);
    const lastRevision = revisionOf(events.at(-1)!);
    for (let at = 0; at < Math.max(expected.length, events.length); at++) {
      this.compare(events[at], expected[at], { compacted, lastRevision });
    }
    this.next = Math.max(this.next!, revision + 1);
  }

  /** Checks a progress answer: the watch must have received everything up to `revision`. Throws Violation. */
  progress(revision: number): void {
    if (this.next === undefined || revision < this.next - 1 || revision > this.deps.history.revision)
      throw this.breach(
        "bookmarkable",
        `progress at revision ${revision}, but the next expected revision is ${this.next}`,
      );
    const missing = this.expected(revision)[0];
    if (missing !== undefined)
      throw this.breach(
        "bookmarkable",
        `progress at revision ${revision} came before the event ${missing.key}@${missing.main}`,
      );
    this.next = revision + 1;
  }

  /** A compaction ended the watch. `compacted` is the compacted revision of the member. Throws Violation. */
  compacted(compactRevision: number, compacted: number): void {
    const { next } = this;
    if (next !== undefined && next < compactRevision && compactRevision === compacted) return;
    throw this.breach(
      "compacted",
      `ended by a compaction at ${compactRevision}; next expected revision ${next}, member compacted at ${compacted}`,
    );
  }

  private compare(
    came: WatchEvent | undefined,
    wanted: Write | undefined,
    at: { readonly compacted: number; readonly lastRevision: number },
  ): void {
    if (came === undefined) {
      const promise = wanted!.main === at.lastRevision ? "atomic" : "reliable";
      throw this.breach(promise, `${wanted!.key}@${wanted!.main} is missing`);
    }
    const revision = revisionOf(came);
    const name = `${storedKey(came.pair)}@${revision}`;
    if (wanted === undefined || wanted.main !== revision || wanted.key !== storedKey(came.pair)) {
      if (revision < this.next!)
        throw this.breach("unique", `${name} came again; the next expected revision is ${this.next}`);
      if (wanted !== undefined && revision > wanted.main)
        throw this.breach("reliable", `${wanted.key}@${wanted.main} is missing before ${name}`);
      throw this.breach("filtered", `${name} came, but is not an event of this watch`);
    }
    if (came.kind !== wanted.kind || !equalBytes(came.pair, wanted.keyValue))
      throw this.breach("true", `the ${came.kind} ${name} differs from the ${wanted.kind} in the history`);
    this.compareOrigin(came, wanted, at.compacted);
  }

  /** Checks the previous pair and the version in an event. */
  private compareOrigin(came: WatchEvent, { kind, key, main }: Write, compacted: number): void {
    const { history, coverage } = this.deps;
    const before = history.pairBefore(key, main);
    if (kind === "put") {
      const { createRevision, version } = decodeKeyValue(came.pair);
      const createsKey = createRevision === main && version === 1;
      if (createsKey !== (before === undefined))
        throw this.breach("created", `${key}@${main} has version ${version}, created at ${createRevision}`);
    }
    const expected = this.spec.prevKv ? before : undefined;
    if (came.previous === undefined && (expected === undefined || main - 1 < compacted)) {
      if (expected !== undefined) coverage.hit("watch/previous pair compacted");
      return;
    }
    if (came.previous === undefined || expected === undefined || !equalBytes(came.previous, expected))
      throw this.breach("previous", `${key}@${main} has a wrong previous pair`);
  }

  /** The changes of its keys from `next` to `revision`. */
  private expected(revision: number): Write[] {
    const found: Write[] = [];
    for (let main = this.next!; main <= revision; main++) {
      for (const change of this.deps.history.changesAt(main)) if (this.wants(change)) found.push(change);
    }
    return found;
  }

  private wants({ kind, key }: Write): boolean {
    const { spec } = this;
    if (kind === "put" ? spec.noPut : spec.noDelete) return false;
    if (spec.rangeEnd === "") return key === spec.key;
    return key >= spec.key && (spec.rangeEnd === "\0" || key < spec.rangeEnd);
  }

  private breach(promise: string, text: string): Violation {
    return new Violation(`watch ${promise}`, `${this.name}: ${text}`);
  }
}

function revisionOf({ pair }: WatchEvent): number {
  return decodeKeyValue(pair).modRevision;
}
