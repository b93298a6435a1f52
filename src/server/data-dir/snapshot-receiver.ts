/** Receives the store of another member on the disk of this one. */

import { getHeapStatistics } from "node:v8";
import type { MetricRegistry } from "../../base/etcd/metrics.js";
import { limits } from "../../base/limits.js";
import { collectNow } from "../../base/runtime/garbage-collector.js";
import type { Clock } from "../../core/ports/clock.js";
import type {
  EtcdSnapshotReceiver,
  NextStores,
  ReceivedSnapshot,
  SnapshotReceiver,
} from "../../core/ports/snapshot-store.js";
import type { RunningMember } from "../../member/member.js";
import { pause } from "../../member/timers/pause.js";
import { receiveEtcdSnapshot } from "../../storage/etcd/receive-etcd-snapshot.js";
import { openInstalledStore } from "../../storage/leveldb/open-revision-store.js";
import type { RevisionStoreDeps } from "../../storage/leveldb/store-deps.js";
import { silentStoreObserver } from "../../storage/leveldb/store-observer.js";
import { NextStoresOnDisk } from "../../storage/snapshot/next-stores.js";
import { PartialSnapshots } from "../../storage/snapshot/partial-snapshots.js";
import { receiveSnapshot, type SnapshotOnDisk } from "../../storage/snapshot/receive-snapshot.js";
import { diskFullRetryMs, isDiskFull, writeWithReserve } from "../../storage/write-with-reserve.js";
import type { ServerConfig } from "../flags/server-config.js";
import { storeDirectory } from "./open-storage.js";

export interface SnapshotReceiverDeps {
  readonly storeDeps: RevisionStoreDeps;
  readonly clock: Clock;
  readonly registry: MetricRegistry;
}

export function snapshotReceiver(
  config: ServerConfig,
  { parts: { keeper, intake }, upkeep }: Pick<RunningMember, "parts" | "upkeep">,
  { storeDeps, clock, registry }: SnapshotReceiverDeps,
): SnapshotReceiver & EtcdSnapshotReceiver {
  const seconds = registry.histogram("etcd_snap_db_save_total_duration_seconds");
  const directory = storeDirectory(config);
  const failed = async (error: unknown): Promise<never> => {
    if (!isDiskFull(error)) throw error;
    intake.pause();
    // The leader sends the next snapshot as soon as it gets this error.
    await pause(clock, diskFullRetryMs);
    throw error;
  };
  const timed = async <Result>(
    chunks: AsyncIterable<Uint8Array>,
    receive: (chunks: AsyncIterable<Uint8Array>) => Promise<Result>,
  ): Promise<Result> => {
    const startedMs = clock.monotonicMs();
    const result = await receive(counted(chunks, keeper))
      .finally(() => {
        keeper.incomingBytes = 0;
      })
      .catch(failed);
    seconds.observe((clock.monotonicMs() - startedMs) / 1_000);
    return result;
  };
  const installable = (snapshot: SnapshotOnDisk): ReceivedSnapshot =>
    installableOn(config, storeDeps, snapshot);
  const { shares } = storeDeps.memory;
  const begun = new PartialSnapshots(directory, clock, shares);
  upkeep.onDiskShortage(() => begun.dropUnlisted());
  return {
    held: () => begun.held((target) => keeper.store.shareBlocks(target)).catch(failed),
    receive: async (chunks) =>
      installable(await timed(chunks, (arriving) => receiveSnapshot(directory, arriving, shares, begun))),
    receiveFromEtcd: async (body) => {
      const silentDeps = { ...storeDeps, observer: silentStoreObserver };
      const { message, snapshot } = await timed(body, (arriving) =>
        receiveEtcdSnapshot(directory, arriving, silentDeps),
      );
      return { message, snapshot: installable(snapshot) };
    },
  };
}

/** Implements `MemberPorts.nextStores`. */
export function nextStores(config: ServerConfig, storeDeps: RevisionStoreDeps): NextStores {
  const stores = new NextStoresOnDisk(storeDirectory(config), {
    ...storeDeps,
    observer: silentStoreObserver,
  });
  return {
    make: (id, fill) => stores.make(id, fill),
    open: (id) => stores.open(id),
    copy: async (id, finish) => {
      const snapshot = await writeWithReserve(
        (bytes) => storeDeps.headroom.giveUp(bytes),
        limits.diskReserveBytesMin,
        () => stores.copy(id, finish),
      );
      return snapshot && installableOn(config, storeDeps, snapshot);
    },
    removeUpTo: (id) => stores.removeUpTo(id),
  };
}

function installableOn(
  config: ServerConfig,
  storeDeps: RevisionStoreDeps,
  snapshot: SnapshotOnDisk,
): ReceivedSnapshot {
  return {
    applied: snapshot.applied,
    install: async () => {
      await storeDeps.headroom.lend(0, () => snapshot.install());
      // A collection that began before the old state was freed would keep it, and V8 would end the process when the new one fills the rest.
      if (getHeapStatistics().used_heap_size > storeDeps.memory.limits.heapLimitBytes / 3) collectNow();
      return openInstalledStore(storeDirectory(config), storeDeps.memory.shares, storeDeps);
    },
    discard: () => snapshot.discard(),
    keep: (id) => snapshot.keep(id),
  };
}

async function* counted(
  chunks: AsyncIterable<Uint8Array>,
  keeper: { incomingBytes: number },
): AsyncIterable<Uint8Array> {
  keeper.incomingBytes = 0;
  for await (const chunk of chunks) {
    keeper.incomingBytes += chunk.length;
    yield chunk;
  }
}
