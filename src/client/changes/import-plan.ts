/** Compares the input of an import with the cluster, and lists the changes. It writes nothing. */
import { type ChangeKind, type KeyState, type Verdict, verdictOf } from "../../base/exchange/verdict.js";
import type { InputPair, SortedPairs } from "./sorted-pairs.js";
import { type Spool, SpooledList } from "./spool.js";
import { requestBytes, type Target, type WantedPair } from "./target.js";

export interface Change extends WantedPair {
  readonly kind: ChangeKind;
  /** The key's last change must still have this revision. 0: the key must not exist. */
  readonly revision: bigint;
  readonly lease: bigint;
  /** The line number in the input; 0 for a deletion. */
  readonly line: number;
}

interface PlanOptions {
  /** Keys below it that the input lacks are deleted. Undefined: none is. */
  readonly deletesBelow: string | undefined;
  readonly includesLeased: boolean;
  readonly onVerdict?: (verdict: Verdict, key: string) => void;
  /** Called after each batch of verdicts. The plan waits for it. */
  readonly onBatch?: () => Promise<void>;
  readonly onProgress: (step: string, done: number, total: number) => void;
}

/** Keys that share a lease are seldom far apart. */
const knownLeasesMax = 10_000;

export class Plan {
  readonly counts: Record<Verdict, number> = {
    create: 0,
    change: 0,
    delete: 0,
    equal: 0,
    hadLease: 0,
    hasLease: 0,
  };
  /** Number of keys that are written without their lease, because the cluster does not have it. */
  withoutLease = 0;
  /** The request size of all changes together. */
  requestBytes = 0;
  largest: Change | undefined;
  /** The changes without their values, which stay in the input. Deletions come last, so a key that has moved is never missing under both names. */
  private readonly listed: SpooledList<Change>;
  private readonly knownLeases = new Map<bigint, boolean>();

  constructor(
    private readonly options: PlanOptions,
    private readonly parts: { readonly pairs: SortedPairs; readonly target: Target; readonly spool: Spool },
  ) {
    this.listed = new SpooledList(parts.spool);
  }

  get size(): number {
    return this.counts.create + this.counts.change + this.counts.delete;
  }

  /** Errors: FormatError, QuorateClientError, and those of the spool. */
  async make(): Promise<void> {
    const { pairs, target } = this.parts;
    const { deletesBelow, onBatch, onProgress } = this.options;
    let done = 0;
    for await (const { items, states } of target.statesAtStart(pairs, pairs)) {
      for (const [at, pair] of items.entries()) await this.decide(pair.key, pair, states[at]!);
      await onBatch?.();
      done += items.length;
      onProgress("Comparing", done, pairs.count);
    }
    if (deletesBelow === undefined) return;
    // The list of keys cannot decide: without the values, etcd 3.7 also leaves out the leases.
    for await (const { items, states } of target.statesAtStart(this.surplus(deletesBelow))) {
      for (const [at, { key }] of items.entries()) await this.decide(key, undefined, states[at]!);
      await onBatch?.();
    }
  }

  async *changes(): AsyncGenerator<Change, void, undefined> {
    const find = this.parts.pairs.finder();
    for await (const change of this.listed)
      yield change.kind === "delete" ? change : { value: (await find(change.key))!.value, ...change };
  }

  /** The keys of the cluster that the input lacks. */
  private async *surplus(prefix: string): AsyncGenerator<WantedPair, void, undefined> {
    const find = this.parts.pairs.finder();
    let done = 0;
    for await (const { keys, remaining } of this.parts.target.keysAtStart(prefix)) {
      for (const key of keys) if ((await find(key)) === undefined) yield { key };
      done += keys.length;
      this.options.onProgress("Listing", done, done + remaining);
    }
  }

  private async decide(key: string, pair: InputPair | undefined, state: KeyState): Promise<void> {
    const kind = verdictOf(pair, state, this.options.includesLeased);
    this.counts[kind]++;
    this.options.onVerdict?.(kind, key);
    if (kind !== "create" && kind !== "change" && kind !== "delete") return;
    const { startRevision } = this.parts.target;
    // After a compaction, the state may be newer than the start. The condition of such a key must fail.
    const revision = state.revision > startRevision ? startRevision : state.revision;
    const lease = state.lease || (pair?.lease ? await this.liveLease(pair.lease) : 0n);
    const change = { key, kind, revision, lease, line: pair?.line ?? 0 };
    await this.listed.add(change);
    const bytes = requestBytes(pair ?? change);
    this.requestBytes += bytes;
    if (this.largest === undefined || bytes > requestBytes(this.largest))
      this.largest = { ...change, value: pair?.value };
  }

  /** 0 if the cluster does not have it. */
  private async liveLease(id: bigint): Promise<bigint> {
    const isLive = this.knownLeases.get(id) ?? (await this.parts.target.hasLease(id));
    if (this.knownLeases.size === knownLeasesMax) this.knownLeases.clear();
    this.knownLeases.set(id, isLive);
    if (!isLive) this.withoutLease++;
    return isLive ? id : 0n;
  }
}
