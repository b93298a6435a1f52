/** The store of a member that is not running. */
import { limits } from "../../base/limits.js";
import type { Logger } from "../../base/logger.js";
import { nextTurn } from "../../base/next-turn.js";
import { ampleRoom } from "../../core/ports/disk-headroom.js";
import type { RevisionStore } from "../../core/ports/revision-store.js";
import { openRevisionStore } from "../../storage/leveldb/open-revision-store.js";
import { silentStoreObserver } from "../../storage/leveldb/store-observer.js";
import { nodeClock } from "../process/node-clock.js";
import { memoryOfProcess } from "../process/process-memory.js";

/** Creates the store if there is none. Errors as `openRevisionStore`. */
export async function withClosedStore<Result>(
  directory: string,
  logger: Logger,
  use: (store: RevisionStore) => Promise<Result>,
): Promise<Result> {
  const memory = memoryOfProcess();
  const store = await openRevisionStore(
    directory,
    { blockCacheBytesMax: Math.min(limits.restoreCacheBytesMax, memory.shares.blockCacheBytesMax) },
    {
      logger,
      clock: nodeClock,
      observer: silentStoreObserver,
      yieldTurn: nextTurn,
      restAfter: nextTurn,
      headroom: ampleRoom,
      memory,
    },
  );
  try {
    return await use(store);
  } finally {
    await store.close();
  }
}
