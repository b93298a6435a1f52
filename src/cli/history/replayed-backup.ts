/**
 * One snapshot in a scratch store, and as much of the archived log after it as was asked for. The replay notes each compaction, because
 * later requests depend on that, but carries none out. So the store keeps every change since the snapshot, and the snapshot's own history.
 */
import { join } from "node:path";
import { inSteps } from "../../base/async/next-turn.js";
import type { EpochMs, Revision } from "../../base/brand.js";
import { type KeySet, keyAlone } from "../../base/collections/key-interval.js";
import { limits } from "../../base/limits.js";
import { silentLogger } from "../../base/logger.js";
import type { KeyChange, RevisionPart } from "../../client/changes/change-source.js";
import type { RevisionId, RevisionRecord } from "../../core/mvcc/contract.js";
import { storedKey } from "../../core/mvcc/key-value.js";
import type { MvccStore } from "../../core/mvcc/store.js";
import type { RevisionStore } from "../../core/ports/revision-store.js";
import type { Candidate } from "../../extensions/backups/candidates.js";
import { LogChain } from "../../extensions/backups/log-chain.js";
import { CannotFollow, offlineState, Replay } from "../../extensions/backups/replay-log.js";
import type { Archive, TransferObserver } from "../../extensions/backups/storage/archive.js";
import type { Batch } from "../../extensions/backups/storage/segment-format.js";
import { KeyValue } from "../../gen/kv.js";
import { processLoop } from "../../loop/process-loop.js";
import { openClosedStore } from "../../server/data-dir/closed-store.js";
import { nodeClock } from "../../server/process/node-clock.js";
import { restoreStore } from "../../storage/etcd/restore-store.js";
import { SnapshotError } from "../../storage/etcd/snapshot-error.js";
import { ScratchMember } from "../commands/backups/scratch-member.js";

/** The time of the revisions up to `revision`, back to the point before. Undefined if the archive does not know it well. */
interface TimePoint {
  readonly revision: Revision;
  readonly timeMs: EpochMs | undefined;
}

interface ReplayedDeps {
  readonly store: RevisionStore;
  readonly mvcc: MvccStore;
  readonly replay: Replay;
  readonly chain: LogChain;
  readonly resources: AsyncDisposable;
}

const scratchMember = { id: 1n, name: "scratch", peerUrls: [], clientUrls: [], isLearner: false };

/** All methods fail with the errors of `isRestoreFailure`. */
export class ReplayedBackup implements AsyncDisposable {
  /** The first revision that it has with the previous values. */
  readonly first: Revision;
  private readonly batches: AsyncGenerator<Batch>;
  /** At most one for each second. */
  private readonly times: TimePoint[];
  private failure: string | undefined;

  private constructor(private readonly deps: ReplayedDeps) {
    this.first = Math.max(1, deps.mvcc.compactedRevision) + 1;
    this.batches = deps.chain.batches();
    this.times = [{ revision: deps.mvcc.revision, timeMs: undefined }];
  }

  static async open(
    { files, position, backups }: Candidate,
    archive: Archive,
    watch: TransferObserver,
  ): Promise<ReplayedBackup> {
    await using resources = new AsyncDisposableStack();
    const scratch = resources.use(new ScratchMember());
    const file = await archive.openSnapshot(files, join(scratch.flags.dataDir, "snapshot"), watch);
    using _ = { [Symbol.dispose]: () => file.close() };
    await inSteps(file.sha256Check(), processLoop.nextStep);
    const store = await openClosedStore(join(scratch.flags.dataDir, "store"), silentLogger);
    resources.defer(() => store.close());
    const snapshotRecord = await restoreStore(file, store, [scratchMember]);
    const state = await offlineState(store, nodeClock);
    const replay = new Replay(state, snapshotRecord, Number.POSITIVE_INFINITY, nodeClock.nowMs());
    const chain = new LogChain(position.applied, backups, archive);
    return new ReplayedBackup({ store, mvcc: state.mvcc, replay, chain, resources: resources.move() });
  }

  /** The last revision that was replayed, and found to be the cluster's. */
  get last(): Revision {
    return this.deps.replay.verified;
  }

  /** Why the log does not go on after `last`; undefined if it just ends. */
  get problem(): string | undefined {
    return this.failure ?? this.deps.chain.problem;
  }

  /** Replays until `last` is `revision` or more, or as far as the log goes. */
  async replayTo(revision: Revision, onProgress: () => void): Promise<void> {
    const { store, replay } = this.deps;
    while (this.last < revision && this.failure === undefined) {
      const { done, value: batch } = await this.batches.next();
      if (done) return;
      try {
        replay.apply(batch);
      } catch (error) {
        if (!(error instanceof SnapshotError)) throw error;
        this.failure = error instanceof CannotFollow ? error.reason : error.message;
        return;
      }
      this.noteTime(batch);
      if (store.pendingBytes > limits.flushBytes) await store.flush();
      onProgress();
    }
  }

  private noteTime(batch: Batch): void {
    const { times, last: revision } = this;
    const timeMs = batch.earliestMs === undefined ? batch.timeMs : undefined;
    const before = times.at(-1)!;
    if (revision === before.revision) return;
    if (secondOf(before.timeMs) === secondOf(timeMs)) times.pop();
    times.push({ revision, timeMs });
  }

  /** `from` and `to` are between `first` and `last`. */
  async *changes(keys: KeySet, from: Revision, to: Revision): AsyncGenerator<RevisionPart> {
    let point = 0;
    for (let next: RevisionId | undefined = { main: from, sub: 0 }; next !== undefined;) {
      const slice = this.readSlice(keys, next, to);
      for (const [revision, changes] of slice.changes) {
        while (this.times[point]!.revision < revision) point++;
        const { timeMs } = this.times[point]!;
        yield { revision: BigInt(revision), changes, ...(timeMs !== undefined && { timeMs }) };
      }
      next = slice.next;
      await processLoop.nextStep();
    }
  }

  private readSlice(keys: KeySet, from: RevisionId, to: Revision) {
    const changes = new Map<Revision, KeyChange[]>();
    let next: RevisionId | undefined;
    let [records, bytes] = [0, 0];
    const visit = (record: RevisionRecord): boolean => {
      const { main, sub, keyValue } = record;
      if (main > to) return false;
      if (records++ === limits.sliceKeysMax || bytes >= limits.sliceBytesMax) {
        next = { main, sub };
        return false;
      }
      const key = storedKey(keyValue);
      if (!keys.holds(keyAlone(key))) return true;
      const change = this.changeOf(key, record);
      changes.getOrInsert(main, []).push(change);
      bytes += keyValue.length + (change.before?.value.length ?? 0);
      return true;
    };
    this.deps.store.walk(from.main, visit, from.sub);
    return { changes, next };
  }

  private changeOf(key: string, { main, tombstone, keyValue }: RevisionRecord): KeyChange {
    const { store, mvcc } = this.deps;
    // Before the next read, because the store uses its memory again.
    const written = copyOf(keyValue);
    const previous = mvcc.index.get(key, main - 1);
    return {
      key: written.key,
      before: previous && copyOf(store.read(previous.main, previous.sub)),
      after: tombstone ? undefined : written,
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await using _ = this.deps.resources;
    await this.batches.return(undefined);
  }
}

function copyOf(pair: Uint8Array): KeyValue {
  return KeyValue.decode(Buffer.from(pair));
}

function secondOf(timeMs: EpochMs | undefined): number | undefined {
  return timeMs && Math.floor(timeMs / 1_000);
}
