/**
 * Receives a snapshot next to the store in use, and replaces that store once the snapshot is complete. The steps, and
 * the effect of a crash between them, are in leveldb/store-directory.ts. The store in use is not touched before
 * `install`. A snapshot in another format arrives the same way.
 */

import { rm } from "node:fs/promises";
import { join } from "node:path";
import { assert } from "../../base/assert.js";
import { StoreError } from "../../base/etcd/errors.js";
import type { AppliedPosition, RevisionStore } from "../../core/ports/revision-store.js";
import type { MemoryShares } from "../../memory/port.js";
import { makeSubdirectory } from "../directory.js";
import { withLevelStore } from "../leveldb/level/level-store.js";
import { verifyContent } from "../leveldb/load-content.js";
import type { StoreMark } from "../leveldb/mark.js";
import { LevelRevisionStore } from "../leveldb/revision-store.js";
import type { RevisionStoreDeps } from "../leveldb/store-deps.js";
import {
  activateIncoming,
  type IncomingDirectory,
  keepAsNext,
  makeIncoming,
} from "../leveldb/store-directory.js";
import { isDiskFull } from "../write-with-reserve.js";
import type { PartialSnapshots } from "./partial-snapshots.js";
import { refusedSnapshot, SnapshotReader } from "./snapshot-reader.js";
import { writeSnapshot } from "./write-snapshot.js";

export interface SnapshotOnDisk {
  readonly applied: AppliedPosition;
  /**
   * Makes the snapshot the active database, which the next `openRevisionStore` or `openInstalledStore` opens. The caller
   * must close the old store and open the new one: later writes to the old store are lost.
   */
  install(): Promise<void>;
  /** Deletes the received snapshot. */
  discard(): Promise<void>;
  /** Keeps it beside the store in use, for next-stores.ts. */
  keep(id: string): Promise<void>;
}

/**
 * Writes a snapshot durably to a new database in `directory`, or to the one in `begun`, and verifies it. If the stream is incomplete or
 * altered, rejects with StoreError DataLoss and leaves no files. If it breaks off, `begun` keeps what has arrived.
 * Do not call this while `openRevisionStore` of the same directory is running: that call deletes every unused
 * database. `openInstalledStore` does not.
 */
export function receiveSnapshot(
  directory: string,
  chunks: AsyncIterable<Uint8Array>,
  shares: MemoryShares,
  begun?: PartialSnapshots,
): Promise<SnapshotOnDisk> {
  const write = async (path: string): Promise<AppliedPosition> => {
    const reader = new SnapshotReader(chunks);
    try {
      const mark = await withLevelStore(path, { create: true, isReceived: true, shares }, (ordered) =>
        writeSnapshot(ordered, reader, shares),
      );
      const { content } = await markOnDisk(path, shares);
      if (!content.equals(mark.content))
        throw refusedSnapshot("the database on disk differs from the snapshot");
      return mark.applied;
    } catch (error) {
      await reader.stop();
      throw error;
    }
  };
  return receive(directory, write, begun);
}

/**
 * The same for a snapshot in another format. `fill` gets an empty store, which it flushes to stable storage, and the path of a
 * file that it may write; that file is removed afterwards. If `fill` rejects, so does this, and leaves no files.
 */
export function receiveStore(
  directory: string,
  deps: RevisionStoreDeps,
  fill: (store: RevisionStore, temporaryFile: string) => Promise<void>,
): Promise<SnapshotOnDisk> {
  const { shares } = deps.memory;
  return receive(directory, async (path) => {
    const file = join(path, "received");
    await withLevelStore(path, { create: true, isReceived: true, shares }, async (ordered) =>
      fill(await LevelRevisionStore.open({ blockCacheBytesMax: 0 }, { ...deps, ordered }), file),
    );
    await rm(file, { force: true });
    return (await markOnDisk(path, shares)).applied;
  });
}

/** `write` makes a database in a new directory, and returns what it contains. */
async function receive(
  directory: string,
  write: (path: string) => Promise<AppliedPosition>,
  begun?: PartialSnapshots,
): Promise<SnapshotOnDisk> {
  await makeSubdirectory(directory);
  const incoming = begun?.take() ?? (await makeIncoming(directory));
  let applied: AppliedPosition;
  try {
    applied = await write(incoming.path);
  } catch (error) {
    // What is wrong must not come back, and what has filled the disk must not stay.
    if (begun === undefined || error instanceof StoreError || isDiskFull(error))
      await rm(incoming.path, { recursive: true, force: true });
    else await begun.keep(incoming);
    throw error;
  }
  return snapshotIn(directory, incoming, applied);
}

/** `incoming` is complete. */
export function snapshotIn(
  directory: string,
  incoming: IncomingDirectory,
  applied: AppliedPosition,
): SnapshotOnDisk {
  let state: "received" | "used" | "discarded" = "received";
  const use = (): void => {
    assert(state === "received", "an image is used once");
    state = "used";
  };
  return {
    applied,
    async install() {
      use();
      await activateIncoming(directory, incoming);
    },
    async discard() {
      assert(state !== "used", "an installed image is not discarded");
      state = "discarded";
      await rm(incoming.path, { recursive: true, force: true });
    },
    async keep(id) {
      use();
      await keepAsNext(directory, incoming, id);
    },
  };
}

/** Opens the database as a start would: LevelDB must be able to read it, and its content must match the mark. */
function markOnDisk(path: string, shares: MemoryShares): Promise<StoreMark> {
  return withLevelStore(path, { create: false, shares }, verifyContent);
}
