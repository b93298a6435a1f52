/**
 * Keeps complete stores beside the one in use (core/ports/snapshot-store.ts, `NextStores`). leveldb/store-directory.ts has their names,
 * and the steps by which one replaces it.
 */

import { rm } from "node:fs/promises";
import type { RevisionStore, StoreSnapshot } from "../../core/ports/revision-store.js";
import { removedOnFailure } from "../directory.js";
import { openLevelStore } from "../leveldb/level/level-store.js";
import { LevelRevisionStore } from "../leveldb/revision-store.js";
import type { RevisionStoreDeps } from "../leveldb/store-deps.js";
import { copyNext, findNext, makeIncoming, removeNextUpTo } from "../leveldb/store-directory.js";
import { receiveStore, type SnapshotOnDisk, snapshotIn } from "./receive-snapshot.js";

/** Each file of such a store is read once, from its beginning to its end. */
const options = { blockCacheBytesMax: 0 };

export class NextStoresOnDisk {
  constructor(
    private readonly directory: string,
    private readonly deps: RevisionStoreDeps,
  ) {}

  async make(id: string, fill: (store: RevisionStore) => Promise<void>): Promise<void> {
    await (await receiveStore(this.directory, this.deps, fill)).keep(id);
  }

  async open(id: string): Promise<StoreSnapshot | undefined> {
    const opened = await this.openCopy(id);
    if (opened === undefined) return undefined;
    const { copy, store } = opened;
    const snapshot = await store.openSnapshot();
    const closeSnapshot = snapshot.close.bind(snapshot);
    let closing: Promise<void> | undefined;
    const close = async (): Promise<void> => {
      await closeSnapshot();
      await store.close();
      await rm(copy.path, { recursive: true, force: true });
    };
    snapshot.close = () => {
      closing ??= close();
      return closing;
    };
    return snapshot;
  }

  async copy(
    id: string,
    finish: (store: RevisionStore) => Promise<void>,
  ): Promise<SnapshotOnDisk | undefined> {
    const opened = await this.openCopy(id);
    if (opened === undefined) return undefined;
    const { copy, store } = opened;
    await removedOnFailure(copy.path, () => finish(store).finally(() => store.close()));
    return snapshotIn(this.directory, copy, store.durableApplied);
  }

  removeUpTo(id: string): Promise<void> {
    return removeNextUpTo(this.directory, id);
  }

  /** Several readers can have the same store at once, because each opens a copy of its own. Most of it is links. */
  private async openCopy(id: string) {
    const path = await findNext(this.directory, id);
    if (path === undefined) return undefined;
    const copy = await makeIncoming(this.directory);
    return removedOnFailure(copy.path, async () => {
      await copyNext(path, copy);
      const ordered = await openLevelStore(copy.path, { create: false, shares: this.deps.memory.shares });
      const store = await LevelRevisionStore.open(options, { ...this.deps, ordered });
      return { copy, store };
    });
  }
}
