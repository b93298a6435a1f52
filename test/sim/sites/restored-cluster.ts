/** `snapshot save` and `snapshot restore` for a simulated cluster. The restore takes the steps of server/data-dir/restore-member.ts. */
import { concatBytes, emptyBytes } from "../../../src/base/bytes.js";
import { silentLogger } from "../../../src/base/logger.js";
import type { QuorateClient } from "../../../src/client/client.js";
import { EntryType } from "../../../src/core/raft/types.js";
import type { FileBytes } from "../../../src/storage/etcd/bbolt/reader.js";
import { sha256Bytes } from "../../../src/storage/etcd/etcd-file.js";
import { restoreStore, startTimeline } from "../../../src/storage/etcd/restore-store.js";
import type { OrderedStore } from "../../../src/storage/leveldb/level/ordered-store.js";
import { LevelRevisionStore } from "../../../src/storage/leveldb/revision-store.js";
import { fileBytes } from "../../storage/etcd/database-file.js";
import { deps as storeDeps, options as storeOptions } from "../../support/store-fixture.js";
import { logMetadataOf } from "../machine/member-process.js";
import type { Machine } from "../machine/process.js";
import { SimulatedLog } from "../machine/simulated-log.js";
import type { SimulatedCluster } from "./cluster.js";
import type { World } from "./world.js";

const timeoutMs = 2_000;
const segmentBytes = 65_536;

/** Errors: QuorateClientError. */
export async function saveSnapshot({ maintenance }: QuorateClient): Promise<FileBytes> {
  const blobs = await Array.fromAsync(maintenance.snapshot({ timeoutMs }), ({ blob }) => blob);
  return fileBytes(concatBytes(blobs).subarray(0, -sha256Bytes));
}

/** For a program outside of the simulated members. */
export function openStore(world: World, ordered: OrderedStore): Promise<LevelRevisionStore> {
  const nextStep = (): Promise<void> => world.pause(0);
  const clock = { monotonicMs: () => 0 };
  const deps = { ...storeDeps, logger: silentLogger, nextStep, restAfter: nextStep, clock, ordered };
  return LevelRevisionStore.open(storeOptions, deps);
}

export interface Restore {
  readonly file: FileBytes;
  /** --bump-revision, with --mark-compacted. Undefined for a restore without these flags. */
  readonly bump: number | undefined;
}

/** Fills the empty disks of a cluster that has not started. */
export async function restoreCluster(
  world: World,
  cluster: SimulatedCluster,
  restore: Restore,
): Promise<void> {
  const machines = [...cluster.machines.places.values()].map(({ machine }) => machine);
  for (const machine of machines) {
    const { index, term, confState } = await restoreMember(world, machine, restore);
    // The checks of Raft expect every entry before the snapshot record.
    for (let at = 1; at <= index; at++)
      cluster.history.commit(
        machine.name,
        { index: at, term, type: EntryType.Normal, data: emptyBytes },
        term,
      );
    cluster.history.configure(machine.name, index, confState);
  }
}

async function restoreMember(world: World, machine: Machine, { file, bump }: Restore) {
  const { disk, book } = machine;
  const sleep = (delayUs: number): Promise<void> => world.pause(delayUs);
  const members = machine.initialMembers!.map((member) => ({ ...member, clientUrls: [], isLearner: false }));
  const filled = await openStore(world, disk.store.openFor(sleep));
  const { content, ...snapshotRecord } = await restoreStore(file, filled, members);
  await filled.close();
  const store = await openStore(world, disk.store.openFor(sleep));
  await startTimeline(store, snapshotRecord, { id: `restored-${content}-${bump}`, bump, highestRevision: 0 });
  await store.close();
  const { log } = SimulatedLog.create(
    { metadata: logMetadataOf(machine), segmentBytes },
    { disk, sleep, watch: book, coverage: world.coverage, mayCrash: () => {} },
  );
  const hardState = { term: snapshotRecord.term, vote: 0n, commit: snapshotRecord.index };
  await log.append([{ entries: [], hardState, snapshotRecord }], { mustSync: true });
  await log.close();
  return snapshotRecord;
}
