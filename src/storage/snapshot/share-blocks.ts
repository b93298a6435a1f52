/**
 * Gives a new database the blocks that another one has in files. The files get a second name, so nothing is copied, and they stay when
 * the other database is removed.
 */
import { link } from "node:fs/promises";
import { join } from "node:path";
import type { BlockTaker } from "../../core/ports/revision-store.js";
import { makeSubdirectory, syncDirectory } from "../directory.js";
import type { HeldView } from "../leveldb/durable-content.js";
import { allBlocks, decodeStoredKey } from "../leveldb/keys.js";
import type { StoreOperation } from "../leveldb/level/ordered-store.js";

/** `from` is the directory of the other database, and `view` its content. */
export async function shareBlocks(view: HeldView, from: string, to: BlockTaker): Promise<void> {
  const files = join(to.location, "blocks");
  const linked = new Set<number>();
  for await (const slice of view.entries(allBlocks, { needs: () => false })) {
    const operations: StoreOperation[] = [];
    const before = linked.size;
    for (const [key, value] of slice) {
      const file = decodeStoredKey(key)?.location?.file;
      if (file === undefined) continue;
      if (linked.size === 0) await makeSubdirectory(files);
      if (!linked.has(file))
        await link(join(from, "blocks", `${file}.blocks`), join(files, `${file}.blocks`));
      linked.add(file);
      operations.push({ key, value });
    }
    if (linked.size > before) await syncDirectory(files);
    if (operations.length > 0) await to.batch(operations);
  }
}
