/** Keys of a registration under its lease. It notices when somebody else changes one. */
import { pause } from "../../base/timers.js";
import { isDenied } from "../errors.js";
import { compare, del, type KeptLease, put, type QuorateClient } from "../index.js";
import type { StoredPair } from "../live/key-store.js";
import { namingKeys } from "./denied-keys.js";
import { follow } from "./follow.js";

/**
 * Pause in ms before the next attempt to write. The members take about a second to elect a leader. It also limits how
 * often this process and another program overwrite each other.
 */
export const retryPauseMs = 1_000;

/** If the same lease takes a key again within this time, it belongs to a program that registers the same address, not to a person. */
const otherLeaseMsMax = 10_000;

export class KeptKeys {
  /** What somebody else did to a key since it was written. */
  change: Error | undefined;
  /** The last write. It may have happened also if it is not confirmed. */
  private written: { readonly lease: KeptLease; values: string | undefined } | undefined;
  /** Ends the watches of the keys. */
  private following = new AbortController();
  /** The time (`performance.now()`) when this process noticed that a key had moved to another lease, by the id of that lease. */
  private readonly otherLeases = new Map<bigint, number>();

  constructor(
    private readonly client: QuorateClient,
    private readonly keys: readonly string[],
    private readonly onChange: () => void,
  ) {}

  /** True if the keys have these values, as far as this process knows. */
  have(values: readonly string[]): boolean {
    const { written, change } = this;
    return written?.values === JSON.stringify(values) && !written.lease.lost.aborted && change === undefined;
  }

  /** The lease under which the keys may exist. */
  get lease(): KeptLease | undefined {
    return this.written?.lease;
  }

  /** True if a write or a delete got no answer, and so may still happen. */
  get isInDoubt(): boolean {
    return this.written !== undefined && this.written.values === undefined;
  }

  /** An older lease can end later without harm: the keys have left it. */
  async write(values: readonly string[], lease: KeptLease, signal: AbortSignal): Promise<void> {
    this.following.abort();
    this.written = { lease, values: undefined };
    const writes = this.keys.map((key, at) => put(key, values[at]!, { lease: lease.id }));
    const { header } = await namingKeys(
      "write",
      this.keys,
      this.client
        .txn()
        .then(...writes)
        .commit({ signal }),
    );
    this.written = { lease, values: JSON.stringify(values) };
    this.change = undefined;
    this.following = new AbortController();
    const options = { revision: header.revision, signal: this.following.signal };
    for (const key of this.keys) void this.follow(key, lease, options);
  }

  /** Deletes the keys, but for those that another program has taken. */
  async remove(signal: AbortSignal): Promise<void> {
    const { client, written } = this;
    if (written === undefined) return;
    this.following.abort();
    written.values = undefined;
    const deletes = this.keys.map((key) =>
      client
        .txn()
        .if(compare(key, "lease", "=", written.lease.id))
        .then(del(key))
        .asOperation(),
    );
    await client
      .txn()
      .then(...deletes)
      .commit({ signal });
    this.forget();
  }

  /** Leaves the keys to the end of their lease. */
  forget(): void {
    this.following.abort();
    this.written = undefined;
    this.change = undefined;
  }

  /**
   * Waits until somebody deletes a key, overwrites it or moves it to another lease.
   * If the same lease takes the key again soon, another program registers the same address, for example the successor of this one.
   * Then the key stays with that lease until it is deleted.
   */
  private async follow(
    key: string,
    lease: KeptLease,
    options: { readonly revision: bigint; readonly signal: AbortSignal },
  ): Promise<void> {
    let text = `somebody deleted ${key}`;
    try {
      for await (const pair of changesOf(this.client, key, lease.id, options)) {
        if (pair === undefined) {
          // If the lease is gone too, the keys need a new one. The next renewal would show it later.
          const left = await this.client.leases.timeToLive(lease.id).catch(() => undefined);
          if (left !== undefined && left.TTL < 0n) return lease.isGone();
          break;
        }
        const otherLease = pair.lease ?? 0n;
        const nowMs = performance.now();
        for (const [id, atMs] of this.otherLeases)
          if (nowMs - atMs >= otherLeaseMsMax) this.otherLeases.delete(id);
        if (this.otherLeases.has(otherLease)) continue;
        if (otherLease !== 0n && otherLease !== lease.id) this.otherLeases.set(otherLease, nowMs);
        text = `somebody overwrote ${key}`;
        await pause(retryPauseMs);
        break;
      }
    } catch (error) {
      // Whoever may only write cannot notice changes.
      if (isDenied(error) || options.signal.aborted) return;
      text = (error as Error).message;
      await pause(retryPauseMs);
    }
    if (options.signal.aborted) return;
    this.change = new Error(text);
    this.onChange();
  }
}

/** Yields the pair after each change of a key that was written at `revision`, and undefined when it is missing. */
async function* changesOf(
  client: QuorateClient,
  key: string,
  lease: bigint,
  { revision, signal }: { readonly revision: bigint; readonly signal: AbortSignal },
): AsyncGenerator<StoredPair | undefined, void, undefined> {
  let last: Pick<StoredPair, "revision" | "lease"> = { revision, lease };
  for await (const { kind, store, changes } of follow(client, key, { signal })) {
    const pairs = kind === "read" ? [store.all()[0]?.pair] : changes.map(({ pair }) => pair);
    for (const pair of pairs) {
      if (pair?.revision !== last.revision || pair.lease !== last.lease) yield pair;
      last = pair ?? last;
    }
  }
}
