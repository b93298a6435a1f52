/** A member in memory whose log goes to a backup directory by the real archiver. */

import { randomBytes } from "node:crypto";
import { appendFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { nextTurn } from "../../../src/base/async/next-turn.js";
import { crc32c } from "../../../src/base/crc32c.js";
import { MetricRegistry } from "../../../src/base/etcd/metrics.js";
import { silentLogger } from "../../../src/base/logger.js";
import { encodeRaftRequest, RequestField } from "../../../src/core/apply/raft-request.js";
import { anonymous } from "../../../src/core/auth/caller.js";
import { SessionTable } from "../../../src/core/auth/sessions.js";
import { leaseMetrics } from "../../../src/core/lease/lease-metrics.js";
import type { ReplicatedState } from "../../../src/core/member/replicated-state.js";
import type { Clock } from "../../../src/core/ports/clock.js";
import type { RevisionStore, StoreView } from "../../../src/core/ports/revision-store.js";
import { type Entry, EntryType } from "../../../src/core/raft/types.js";
import { branchPointOf } from "../../../src/core/timelines/timelines.js";
import type { RestoreTarget } from "../../../src/extensions/backups/candidates.js";
import { parseLocation } from "../../../src/extensions/backups/choose-series.js";
import { findState } from "../../../src/extensions/backups/find-state.js";
import { type ArchivedLog, LogArchiver } from "../../../src/extensions/backups/log-archiver.js";
import { replayLog } from "../../../src/extensions/backups/replay-log.js";
import { type BackupDisk, localDisk } from "../../../src/extensions/backups/storage/backup-disk.js";
import { backupName } from "../../../src/extensions/backups/storage/backup-files.js";
import { directoryArchive, writerOf } from "../../../src/extensions/backups/storage/open-archive.js";
import { idOf } from "../../../src/extensions/backups/storage/segment-format.js";
import { restoreState } from "../../../src/member/start/restore-state.js";
import { nodeClock } from "../../../src/server/process/node-clock.js";
import { EtcdFile } from "../../../src/storage/etcd/etcd-file.js";
import { restoreStore } from "../../../src/storage/etcd/restore-store.js";
import { openSnapshot } from "../../../src/storage/etcd/snapshot.js";
import type { LevelRevisionStore } from "../../../src/storage/leveldb/revision-store.js";
import { openOn } from "../store-fixture.js";
import { MemoryOrderedStore } from "./memory-ordered-store.js";
import { applyAtOnce } from "./store-at-once.js";

export const startMs = Date.UTC(2026, 11, 19, 18);

export function stateOf(store: RevisionStore): Promise<ReplicatedState> {
  const flags = { learnersMax: 1, leaseTtlSecondsMin: 2, hashPassword: String };
  return restoreState(store, flags, {
    leaseMetrics: leaseMetrics(new MetricRegistry()),
    sessions: new SessionTable({ ttlMs: 1_000, nowMs: 0 }),
    clock: nodeClock,
    logger: silentLogger,
  });
}

/** Nobody stops these members, and Node.js throws when it collects a file that is still open. */
const diskWithoutHandles: BackupDisk = {
  ...localDisk,
  async append(path) {
    return { writeFile: (bytes) => appendFile(path, bytes), datasync: async () => {}, close: async () => {} };
  },
};

export class ArchivedMember implements ArchivedLog {
  readonly clusterId = 7n;
  memberId = 1n;
  /** Of its data directory, and of its series. */
  readonly id = randomBytes(8).toString("hex");
  /** True: it writes its files as release 0.3.0 does. */
  isLegacy = false;
  private sinceMs: number | undefined;
  readonly failures: unknown[] = [];
  /** Entries up to this index were dropped from memory. */
  droppedIndex = 0;
  nowMs = startMs;
  /** With 0, the next requests are applied together. */
  requestMs = 1_000;
  /** The timer of the archiver. */
  tick = (): void => {};
  archiver: LogArchiver;
  private readonly entries: Entry[] = [];
  private readonly clock: Clock = {
    ...nodeClock,
    nowMs: () => this.nowMs,
    monotonicMs: () => this.nowMs,
    every: (_intervalMs, fire) => {
      this.tick = fire;
      return () => {};
    },
  };

  private constructor(
    readonly directory: string,
    private readonly term: number,
    private readonly store: LevelRevisionStore,
    readonly state: ReplicatedState,
  ) {
    this.archiver = this.newArchiver();
  }

  /** Members with another `term` have another history. */
  static async start(directory: string, term = 1): Promise<ArchivedMember> {
    const store = await openOn(new MemoryOrderedStore());
    return new ArchivedMember(directory, term, store, await stateOf(store));
  }

  get archive() {
    return directoryArchive(this.directory);
  }

  get applied(): number {
    return this.entries.length;
  }

  get revision(): number {
    return this.state.mvcc.revision;
  }

  get label() {
    const { timelines } = this.state.standby;
    this.sinceMs ??= this.nowMs;
    const origin = {
      series: this.id,
      sinceMs: this.sinceMs,
      legacyMs: 0,
      sinceRevision: 1,
      isFork: false,
      dataIds: [this.id],
      timelines,
    };
    return { branchPoint: branchPointOf(timelines), origin: this.isLegacy ? undefined : origin };
  }

  async catchUp(): Promise<void> {}

  idOf(index: number) {
    const entry = this.entries[index - 1];
    return index < this.droppedIndex ? undefined : entry && idOf(entry);
  }

  appliedEntries(after: number, last: number): readonly Entry[] | undefined {
    return after < this.droppedIndex ? undefined : this.entries.slice(after, last);
  }

  apply(field: keyof typeof RequestField, body: Uint8Array): void {
    this.applyData(
      encodeRaftRequest({ id: BigInt(crc32c(body)), identity: anonymous, field: RequestField[field], body }),
    );
  }

  applyData(data: Uint8Array): void {
    applyAtOnce(this.state.applier, data, this.applied + 1);
    this.log(data);
  }

  /** Adds an entry without applying it. */
  log(data: Uint8Array): void {
    this.nowMs += this.requestMs;
    const entry = { index: this.applied + 1, term: this.term, type: EntryType.Normal, data };
    this.entries.push(entry);
    this.state.seal(entry);
    this.archiver.applied();
  }

  async snapshot(): Promise<void> {
    this.nowMs += 1_000;
    const view = await this.openStore();
    const name = backupName("m1", this.nowMs);
    await this.archiver.begin(
      name,
      this.idOf(this.applied) ?? { index: 0, term: 0, checksum: undefined },
      this.label,
    );
    const snapshot = await openSnapshot(view);
    const chunks = await Array.fromAsync(snapshot.chunks());
    await view.close();
    await writeFile(join(this.directory, `${name}.db`), Buffer.concat(chunks));
  }

  async hashKeys() {
    const hash = this.state.mvcc.openHash(this.revision);
    await this.store.flush();
    for await (const slice of this.store.heads()) hash.feed(slice.records());
    return hash.result();
  }

  async openStore(): Promise<StoreView> {
    await this.store.flush();
    return this.store.openView();
  }

  /** Lets time pass until the archive says that nothing was written. */
  async rest(): Promise<void> {
    this.nowMs += 60_000;
    this.tick();
    await new Promise((resolve) => setImmediate(resolve));
  }

  /** As a new process on the same data. */
  async restart(): Promise<void> {
    await this.archiver.stop();
    this.archiver = this.newArchiver();
  }

  /** The same, but the old process only writes what it has, and closes nothing. */
  async crash(): Promise<void> {
    await this.archiver.flush();
    this.archiver = this.newArchiver();
  }

  private newArchiver(): LogArchiver {
    const failed = (error: unknown) => void this.failures.push(error);
    return new LogArchiver({
      nextStep: nextTurn,
      log: this,
      clock: this.clock,
      writer: writerOf(directoryArchive(this.directory, diskWithoutHandles), {
        clock: this.clock,
        logger: silentLogger,
      }),
      failed,
    });
  }
}

/** What a member has after `snapshot restore` from a backup directory. Errors: those of the restore. */
export async function restored(
  from: string,
  until: RestoreTarget,
  nowMs = Number.POSITIVE_INFINITY,
): Promise<ReplicatedState> {
  const { directory, choice } = parseLocation(from);
  const archive = directoryArchive(directory);
  const found = await findState(archive, until, nowMs, choice);
  const file = new EtcdFile(found.snapshot);
  const disk = new MemoryOrderedStore();
  try {
    const store = await openOn(disk);
    const member = { id: 9n, name: "m", peerUrls: ["http://a:1"], clientUrls: [], isLearner: false };
    const snapshotRecord = await restoreStore(file, store, [member]);
    await replayLog(store, found.batches(archive), { until, snapshotRecord }, nodeClock);
  } finally {
    file.close();
  }
  // Only what is durable counts.
  return stateOf(await openOn(disk.afterPowerCut()));
}
