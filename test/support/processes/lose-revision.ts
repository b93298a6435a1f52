import { join } from "node:path";
import { nextTurn } from "../../../src/base/async/next-turn.js";
import { silentLogger } from "../../../src/base/logger.js";
import { ampleRoom } from "../../../src/core/ports/disk-headroom.js";
import { nodeClock } from "../../../src/server/process/node-clock.js";
import { openRevisionStore } from "../../../src/storage/leveldb/open-revision-store.js";
import { silentStoreObserver } from "../../../src/storage/leveldb/store-observer.js";
import { testMemory } from "../fakes/test-memory.js";
import type { MemberPlan } from "./cluster.js";

/** Removes the revision `main` from the store of a stopped member. All its checksums fit afterwards. */
export async function loseRevision({ dataDir }: Pick<MemberPlan, "dataDir">, main: number): Promise<void> {
  const store = await openRevisionStore(
    join(dataDir, "member", "store"),
    { blockCacheBytesMax: 0 },
    {
      logger: silentLogger,
      clock: nodeClock,
      memory: testMemory,
      observer: silentStoreObserver,
      nextStep: nextTurn,
      restAfter: nextTurn,
      headroom: ampleRoom,
    },
  );
  await store.compact(main, (record) => record.main !== main);
  await store.defragment();
  await store.close();
}
