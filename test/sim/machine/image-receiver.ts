/**
 * Receives a store image on the simulated disk. It takes the same steps as
 * storage/snapshot/receive-snapshot.ts with real files, and uses the real reader of the format, which verifies every byte.
 */

import type { AppliedPosition } from "../../../src/core/ports/revision-store.js";
import type { ReceivedSnapshot } from "../../../src/core/ports/snapshot-store.js";
import { DurableContent } from "../../../src/storage/leveldb/durable-content.js";
import { refusedSnapshot, SnapshotReader } from "../../../src/storage/snapshot/snapshot-reader.js";
import { writeSnapshot } from "../../../src/storage/snapshot/write-snapshot.js";
import { testMemory } from "../../support/fakes/test-memory.js";
import type { Coverage } from "../checks/coverage.js";
import type { Process } from "./process.js";
import { SimulatedStore } from "./simulated-store.js";

/** Rejects with StoreError DataLoss if the image is incomplete or damaged. */
export async function receiveSnapshot(
  process: Process,
  chunks: readonly Uint8Array[],
  deps: { readonly coverage: Coverage },
): Promise<ReceivedSnapshot> {
  const { disk } = process.machine;
  const incoming = new SimulatedStore(disk.conditions);
  const ordered = incoming.openFor(process.sleep);
  const reader = new SnapshotReader(inOrder(chunks));
  const mark = await writeSnapshot(ordered, reader, testMemory.shares);
  const opened = { ordered, memory: testMemory, nextStep: () => process.sleep(100) };
  const content = await DurableContent.open({ blockCacheBytesMax: 0 }, opened);
  if (!content.mark.content.equals(mark.content))
    throw refusedSnapshot("its content on disk differs from the received content");
  return installable(process, incoming, mark.applied, deps);
}

/** `incoming` is complete. */
export function installable(
  process: Process,
  incoming: SimulatedStore,
  applied: AppliedPosition,
  deps: { readonly coverage: Coverage },
): ReceivedSnapshot {
  const { disk } = process.machine;
  // After a crash the disk has another one.
  const { nextStores } = disk;
  return {
    applied,
    async install() {
      // The image is renamed and then marked as the store in use. After a crash between the two, either may be in use.
      disk.switchingTo = incoming;
      await process.sleep(disk.syncUs());
      process.mayCrash("snapshot/crash while installing", 0.15);
      disk.store = incoming;
      disk.switchingTo = undefined;
      deps.coverage.hit("snapshot/installed");
      await process.sleep(disk.syncUs());
      return process.openStore(incoming);
    },
    async discard() {},
    async keep(id) {
      await process.sleep(disk.syncUs());
      disk.checkSync();
      nextStores.set(id, incoming);
    },
  };
}

async function* inOrder(chunks: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  for (const chunk of chunks) yield chunk;
}
