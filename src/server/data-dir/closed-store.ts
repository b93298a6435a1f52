/** The store of a member that is not running. */
import { containerBytes } from "../../base/container-memory.js";
import { limits } from "../../base/limits.js";
import type { Logger } from "../../base/logger.js";
import { nextTurn } from "../../base/next-turn.js";
import { ampleRoom } from "../../core/ports/disk-headroom.js";
import type { RevisionStore } from "../../core/ports/revision-store.js";
import { fitShares, memoryShares } from "../../memory/shares.js";
import { openRevisionStore } from "../../storage/leveldb/open-revision-store.js";
import { silentStoreObserver } from "../../storage/leveldb/store-observer.js";
import { nodeClock } from "../process/node-clock.js";

/** Creates the store if there is none. Errors as `openRevisionStore`. */
export async function withClosedStore<Result>(
  directory: string,
  logger: Logger,
  use: (store: RevisionStore) => Promise<Result>,
): Promise<Result> {
  fitShares(containerBytes());
  const store = await openRevisionStore(
    directory,
    { blockCacheBytesMax: Math.min(limits.restoreCacheBytesMax, memoryShares.blockCacheBytesMax) },
    {
      logger,
      clock: nodeClock,
      observer: silentStoreObserver,
      yieldTurn: nextTurn,
      restAfter: nextTurn,
      headroom: ampleRoom,
    },
  );
  try {
    return await use(store);
  } finally {
    await store.close();
  }
}
