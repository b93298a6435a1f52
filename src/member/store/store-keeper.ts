/**
 * Keeps the durable store in step with the log, from behind: flushes applied entries, and sends and installs snapshots.
 *
 * Invariant: the store on disk is never ahead of the member's own log on disk. The store in memory may be, so each flush waits for the
 * log. Snapshots, backups, hashes and both kinds of compaction read only what was flushed.
 */

import type { Index } from "../../base/brand.js";
import type { KeySpan } from "../../base/collections/key-interval.js";
import { DamageError, isStoreError, StoreError } from "../../base/etcd/errors.js";
import { sleepAt } from "../../base/etcd/failpoint.js";
import { noDataText } from "../../base/etcd/refusal-texts.js";
import { limits } from "../../base/limits.js";
import type { ReplicatedState } from "../../core/member/replicated-state.js";
import { allTombstoneBytes, leasedTombstoneBytes, tombstonesOf } from "../../core/mvcc/tombstone-bytes.js";
import type { RevisionStore, StoreSnapshot, StoreView } from "../../core/ports/revision-store.js";
import type { ReceivedSnapshot } from "../../core/ports/snapshot-store.js";
import type { Message } from "../../core/raft/message.js";
import type { PartContext } from "../context.js";
import type { DeleteSpace } from "../contract.js";
import { News } from "../news.js";
import type { QuorumSpace } from "../space/quorum-space.js";
import type { JoinProgress } from "../start/joining.js";
import type { LogBacklog } from "./log-backlog.js";

const caller = "member/store";
/**
 * Heartbeats that a small change may wait in memory: the log has it, and few flushes make full blocks. The fdatasync
 * of a flush delays that of the log.
 */
const flushTicks = 20;
/** A delete with so many bytes of tombstones passes however full the disk is: a few hundred ordinary keys. */
const smallDeleteBytesMax = 16 * 1024;
/**
 * Heartbeats after which cached revisions are dropped that were not read meanwhile: 12 s. So each one goes at most 24 s after
 * it was last read.
 */
const dropUnreadTicks = 120;

export interface StoreKeeperDeps
  extends PartContext<"core" | "driver" | "peers" | "logger" | "headroom" | "memory" | "fail"> {
  readonly backlog: Pick<LogBacklog, "whenDurable">;
  readonly space: Pick<QuorumSpace, "deleteRoomBytes" | "countDelete">;
  readonly joining: Pick<JoinProgress, "waitReason">;
  /** Builds the state in memory over a store that was just installed. */
  readonly rebuild: (store: RevisionStore) => Promise<ReplicatedState>;
}

interface FlushWaiter {
  readonly index: Index;
  readonly resolve: () => void;
}

export class StoreKeeper {
  /** Bytes of a snapshot that is being received. */
  incomingBytes = 0;
  private current: RevisionStore;
  private flushing: Promise<void> | undefined;
  private waiters: FlushWaiter[] = [];
  private checking = false;
  /** Pending while the store is being replaced. */
  private installation: Promise<void> | undefined;
  private busyChanged = (): void => {};
  private ticksPending = 0;
  private ticksToDrop = dropUnreadTicks;
  private closed = false;
  /** Disk space for the deletes that were admitted and are not applied yet. */
  private deletingBytes = 0;

  constructor(
    store: RevisionStore,
    private readonly deps: StoreKeeperDeps,
  ) {
    this.current = store;
    deps.headroom.keepRoomFor(() => ({
      flushBytes: this.current.flushBytes + this.deletingBytes,
      leaseBytes: leasedTombstoneBytes(deps.core.state.mvcc),
    }));
    deps.driver.on("behind", News.State | News.Upkeep, ({ snapshotMessages }) => {
      for (const message of snapshotMessages) this.streamSnapshot(message);
      this.flushIfDue();
    });
    deps.driver.onTick(() => this.tick());
  }

  get store(): RevisionStore {
    return this.current;
  }

  /** True while the store is being replaced: nothing can be read from it. */
  get busy(): boolean {
    return this.installation !== undefined;
  }

  /** Calls `listener` when `busy` has changed, before anybody reads the new store. */
  onBusyChange(listener: () => void): void {
    this.busyChanged = listener;
  }

  /** Resolves when the store is not being replaced. */
  async installed(): Promise<void> {
    while (this.installation !== undefined) await this.installation;
  }

  /** Throws StoreError Unavailable while the store is being replaced, or this member does not know the data of its cluster. */
  checkReadable(): void {
    this.checkJoined();
    if (!this.busy) return;
    const text = "etcdserver: applying a snapshot";
    throw new StoreError({ code: "Other", status: "Unavailable", text });
  }

  /** Why this member does not know the data of its cluster; undefined if it does. */
  get apart(): string | undefined {
    return this.deps.joining.waitReason;
  }

  /** Throws StoreError Unavailable if this member does not know the data of its cluster. */
  checkJoined(): void {
    const { apart } = this;
    if (apart === undefined) return;
    const text = `etcdserver: ${noDataText}: ${apart}`;
    throw new StoreError({ code: "Other", status: "Unavailable", text });
  }

  /** False while the store is being replaced, and once it is closed. */
  get readable(): boolean {
    return !this.busy && !this.closed;
  }

  /** Admits a delete that is small, or whose flush will fit on the disks. Without that flush, no compaction could free anything. */
  spaceForDelete(spans: readonly KeySpan[]): DeleteSpace {
    const { core, space } = this.deps;
    const { mvcc } = core.state;
    const entryBytes = spans.reduce((sum, { key, rangeEnd }) => sum + key.length + rangeEnd.length, 0);
    const bytesMax = Math.max(space.deleteRoomBytes - entryBytes, smallDeleteBytesMax);
    // The keys are unknown while the store is being replaced.
    if (this.busy || allTombstoneBytes(mvcc) <= bytesMax) return "ample";
    const bytes = tombstonesOf(mvcc, spans, bytesMax);
    if (bytes > bytesMax) return "refused";
    space.countDelete(entryBytes + bytes);
    this.deletingBytes += bytes;
    return {
      release: () => {
        this.deletingBytes -= bytes;
      },
    };
  }

  /** A heartbeat passed: flushes changes that have waited long enough, however few they are. */
  tick(): void {
    this.ticksPending = this.current.pendingBytes === 0 ? 0 : this.ticksPending + 1;
    if (this.ticksPending >= flushTicks) this.flushBehind();
    this.flushForWaiters();
    this.checkStore();
    if (--this.ticksToDrop > 0) return;
    this.ticksToDrop = dropUnreadTicks;
    if (this.readable) this.current.dropUnread();
    this.deps.memory.pool.dropUnused();
  }

  /** Flushes when much waits. If the core has stopped applying for lack of room, it gets a turn afterwards. */
  private flushIfDue(): void {
    this.flushForWaiters();
    if (this.current.pendingBytes < limits.flushBytes) return;
    this.flushBehind();
    if (this.current.pendingBytes > this.deps.memory.shares.pendingRevisionBytesMax)
      void this.flushing?.then(() => this.deps.driver.schedule(), reportedByFlush);
  }

  /** Makes the store durable as it is, after a flush that is under way. */
  async flush(): Promise<void> {
    while (this.flushing !== undefined) await this.flushing;
    // While a snapshot replaces the store, there is nothing to flush: the snapshot has all that was applied to the old one.
    if (!this.busy) await this.startFlush();
  }

  /** Resolves when the store holds everything up to `index`, which is applied. */
  async flushTo(index: Index): Promise<void> {
    if (this.current.durableApplied.index >= index) return;
    const done = new Promise<void>((resolve) => this.waiters.push({ index, resolve }));
    this.flushNow();
    await done;
  }

  /** The store with everything that is applied now. Errors: as `checkJoined`. */
  async openView(): Promise<StoreView> {
    await this.installed();
    this.checkJoined();
    await this.flushTo(this.deps.core.applied);
    return this.current.openView();
  }

  /** Streams a snapshot to the peer that `message` is for. The message gets the metadata of that snapshot. */
  streamSnapshot(message: Message): void {
    if (message.type !== "MsgSnap") return;
    const failed = (error: unknown): false => {
      this.deps.logger.warn(caller, "failed to send database snapshot", {
        to: message.to.toString(16),
        error: String(error),
      });
      return false;
    };
    const report = (arrived: boolean): void =>
      this.deps.driver.push({ type: "snapshotSent", peer: message.to, arrived });
    this.flush().then(() => this.openSnapshot(message).catch(failed).then(report), reportedByFlush);
  }

  /** Replaces the store by a received snapshot, and gives `adopt` the state in memory that was built over it. */
  async install(snapshot: ReceivedSnapshot, adopt: (state: ReplicatedState) => void): Promise<void> {
    const { logger, rebuild } = this.deps;
    const fields = { "incoming-leader-snapshot-index": snapshot.applied.index };
    await this.installed();
    logger.info(caller, "applying snapshot", fields);
    const { promise: installation, resolve: end } = Promise.withResolvers<void>();
    this.installation = installation;
    this.busyChanged();
    while (this.flushing !== undefined) await this.flushing;
    await this.current.close();
    this.current.freeState();
    this.deps.core.state.mvcc.index.close();
    await sleepAt("applyBeforeOpenSnapshot");
    this.current = await snapshot.install();
    logger.info(caller, "applySnapshot: opened snapshot backend");
    await sleepAt("applyAfterOpenSnapshot");
    adopt(await rebuild(this.current));
    this.installation = undefined;
    this.busyChanged();
    end();
    this.settleWaiters();
    logger.info(caller, "applied snapshot", fields);
  }

  /** Flushes everything that the log has, to stable storage, and closes the store. */
  async close(): Promise<void> {
    this.closed = true;
    await this.flush()
      .catch((error: unknown) => {
        // The log has failed, and the next start applies again what it has.
        if (!isStoreError(error, "Stopped")) throw error;
      })
      .finally(() => this.current.close());
  }

  private checkStore(): void {
    if (!this.readable || this.checking) return;
    const check = this.current.check();
    this.checking = check !== undefined;
    check
      ?.catch((error: unknown) => {
        // The store was closed, for good or to be replaced.
        if (!isStoreError(error, "Stopped")) this.deps.fail(error);
      })
      .finally(() => {
        this.checking = false;
      });
  }

  private flushForWaiters(): void {
    if (this.waiters.length === 0) return;
    const { sealedIndex } = this.deps.core.state;
    if (this.waiters.some(({ index }) => index <= sealedIndex)) this.flushNow();
  }

  /** Flushes although nothing may be pending: the applied index must be stored even where no key changed. */
  private flushNow(): void {
    if (this.flushing === undefined && !this.closed && !this.busy) this.startFlush().catch(reportedByFlush);
  }

  private flushBehind(): void {
    const { pendingBytes } = this.current;
    if (this.flushing !== undefined || this.closed || this.busy || pendingBytes === 0) return;
    // On a full disk, the changes wait in memory, so that the reserve stays for other needs. They are safe in the log.
    if (!this.deps.headroom.fits(pendingBytes, "kept")) return;
    this.startFlush().catch(reportedByFlush);
  }

  /**
   * A flush that fails stops the member, whatever it was for: a leader that continued would never have a snapshot for a
   * member that needs one.
   */
  private startFlush(): Promise<void> {
    this.ticksPending = 0;
    // Not even the reserve suffices. The log has the changes, and callers wait for a flush that a later heartbeat starts.
    const { headroom, backlog } = this.deps;
    const fits = (): boolean => headroom.fits(this.current.pendingBytes, "used");
    if (!fits()) return Promise.resolve();
    const flush = headroom
      .measure()
      .then(() => (fits() ? this.current.flush((index) => backlog.whenDurable(index)) : Promise.resolve()))
      .finally(() => {
        this.flushing = undefined;
      });
    this.flushing = flush;
    return flush
      .then(() => this.settleWaiters())
      .catch((error: unknown) => {
        if (!this.closed) this.deps.fail(error);
        throw error;
      });
  }

  private settleWaiters(): void {
    const durable = this.current.durableApplied.index;
    const due = this.waiters.filter((waiter) => waiter.index <= durable);
    this.waiters = this.waiters.filter((waiter) => waiter.index > durable);
    for (const waiter of due) waiter.resolve();
    // Some waiters came during the flush, for entries that were applied after its start.
    this.flushForWaiters();
  }

  private async openSnapshot(message: Message & { readonly type: "MsgSnap" }): Promise<boolean> {
    const { core, peers, logger } = this.deps;
    const snapshot = await this.current.openSnapshot();
    const { state } = core;
    if (snapshot.applied.index < Math.max(state.confStateIndex, message.snapshot.metadata.index)) {
      await snapshot.close();
      throw new Error("the store is behind the configuration; raft asks again");
    }
    const metadata = { ...snapshot.applied, confState: state.confState };
    logger.info(caller, "sending database snapshot", {
      "snapshot-index": metadata.index,
      "remote-peer-id": message.to.toString(16),
      bytes: snapshot.sizeBytes,
    });
    const guarded = stopOnDamage(snapshot, this.deps.fail);
    return peers.sendSnapshot({ ...message, snapshot: { ...message.snapshot, metadata } }, guarded);
  }
}

/** Handles the failure of a flush where `startFlush` has reported it already. */
function reportedByFlush(): void {}

/**
 * Stops a member that finds its store damaged while it sends it: as a leader it would offer the same snapshot for ever,
 * and the member that needs one would never get it.
 */
function stopOnDamage(snapshot: StoreSnapshot, fail: (error: unknown) => void): StoreSnapshot {
  function failed(error: unknown): never {
    if (error instanceof DamageError) fail(error);
    throw error;
  }
  async function* guarded<Item>(items: AsyncIterable<Item>): AsyncGenerator<Item> {
    try {
      yield* items;
    } catch (error) {
      failed(error);
    }
  }
  return {
    applied: snapshot.applied,
    memory: snapshot.memory,
    nextStep: snapshot.nextStep,
    compactedRevision: snapshot.compactedRevision,
    get sizeBytes() {
      return snapshot.sizeBytes;
    },
    chunks: (held) => guarded(snapshot.chunks(held)),
    revisions: (options) => guarded(snapshot.revisions(options)),
    heads: () => guarded(snapshot.heads()),
    state: () => guarded(snapshot.state()),
    stateAgain: (key) => snapshot.stateAgain(key).catch(failed),
    close: () => snapshot.close(),
  };
}
