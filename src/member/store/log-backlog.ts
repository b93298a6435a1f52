/**
 * The appends to the Raft log that are not durable yet. RaftOutput writes them. A member applies committed entries without waiting for
 * them, so the store asks here before it writes their effects.
 */
import { assert } from "../../base/assert.js";
import type { Index } from "../../base/brand.js";
import { storeError } from "../../base/etcd/errors.js";
import { limits } from "../../base/limits.js";
import type { PendingAppend } from "../../core/member/events.js";
import type { Message } from "../../core/raft/message.js";

/** Appends that are written together. */
export interface Batch {
  readonly appends: readonly PendingAppend[];
  readonly entryCount: number;
  /** When its write began, on the monotonic clock. Undefined while its snapshot is installed, which takes long on any disk. */
  startedMs: number | undefined;
  /** True if its duration is that of one sync. A commit index needs none. */
  readonly isOneSync: boolean;
  isDurable: boolean;
}

interface Waiter {
  readonly index: Index;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

export class LogBacklog {
  /** Appends whose write has not begun, oldest first. */
  readonly waiting: PendingAppend[] = [];
  waitingEntries = 0;
  /** Batches that are being written, oldest first: one, or two while the disk syncs the first. */
  readonly writing: Batch[] = [];
  private waiters: Waiter[] = [];
  /** Only `fail` sets it. */
  hasFailed = false;

  add(pending: PendingAppend): void {
    const { waiting } = this;
    const last = waiting.length >= limits.logAppendsUnmergedMax ? waiting.at(-1)! : undefined;
    // Each heartbeat causes such an append, for as long as the disk is stalled.
    if (last !== undefined && isStateOnly(last) && isStateOnly(pending))
      waiting[waiting.length - 1] = merged(last, pending);
    else waiting.push(pending);
    this.waitingEntries += pending.append.entries.length;
  }

  /** Begins a batch of the `count` oldest waiting appends. */
  begin(count: number, nowMs: number): Batch {
    assert(this.writing.length < 2, "at most one batch is written beside a sync");
    const appends = this.waiting.splice(0, count);
    let entryCount = 0;
    let isOneSync = false;
    for (const { append, mustSync, snapshot } of appends) {
      assert(snapshot === undefined || count === 1, "a snapshot is written alone");
      entryCount += append.entries.length;
      isOneSync ||= mustSync && snapshot === undefined;
    }
    this.waitingEntries -= entryCount;
    const isSnapshot = appends[0]!.snapshot !== undefined;
    const startedMs = isSnapshot ? undefined : nowMs;
    const batch = { appends, entryCount, startedMs, isOneSync, isDurable: false };
    this.writing.push(batch);
    return batch;
  }

  /** The oldest batch is durable. */
  end(): void {
    if (this.hasFailed) return;
    const batch = this.writing.shift();
    assert(batch?.isDurable === true, "batches become durable in the order of the log");
    if (this.waiters.length === 0) return;
    const { waiters } = this;
    this.waiters = [];
    for (const waiter of waiters) {
      if (this.isDurable(waiter.index)) waiter.resolve();
      else this.waiters.push(waiter);
    }
  }

  /** A write has failed. Nothing becomes durable any more. */
  fail(): void {
    this.hasFailed = true;
    this.writing.length = 0;
    for (const { reject } of this.waiters.splice(0)) reject(storeError("Stopped"));
  }

  /** Resolves when the log on disk has the applied entries up to `index`; undefined if it has them now. Errors: Stopped. */
  whenDurable(index: Index): Promise<void> | undefined {
    if (this.hasFailed) return Promise.reject(storeError("Stopped"));
    if (this.isDurable(index)) return undefined;
    return new Promise((resolve, reject) => this.waiters.push({ index, resolve, reject }));
  }

  /** The last index on disk would not do: the entries there may be those of a deposed leader, which a pending append replaces. */
  private isDurable(index: Index): boolean {
    const isLater = ({ append }: PendingAppend): boolean => (append.entries[0]?.index ?? index + 1) > index;
    return this.writing.every(({ appends }) => appends.every(isLater)) && this.waiting.every(isLater);
  }
}

function isStateOnly({ append }: PendingAppend): boolean {
  return append.entries.length === 0 && append.snapshotRecord === undefined;
}

/** Keeps the newest response of each type for each member. It repeats the older ones, and Raft tolerates their loss. */
function merged(older: PendingAppend, newer: PendingAppend): PendingAppend {
  const isRepeated = ({ type, to }: Message): boolean =>
    newer.responses.some((response) => response.type === type && response.to === to);
  return {
    append: { entries: [], hardState: newer.append.hardState ?? older.append.hardState },
    mustSync: older.mustSync || newer.mustSync,
    snapshot: undefined,
    responses: [...older.responses.filter((response) => !isRepeated(response)), ...newer.responses],
  };
}
