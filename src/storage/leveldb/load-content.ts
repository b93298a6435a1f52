/** Reads the mark, the state records and the block keys at start, and verifies that they belong together. */

import { refusal } from "../refusal.js";
import { BlockFiles } from "./blocks/block-files.js";
import { type IndexedBlock, indexedBlock } from "./blocks/block-index.js";
import { BlockTable, blockName } from "./blocks/block-table.js";
import { damagedStore } from "./damage.js";
import {
  allBlocks,
  allState,
  decodeStoredKey,
  markKey,
  type StoredBlockKey,
  withoutLocation,
} from "./keys.js";
import type { OrderedStore } from "./level/ordered-store.js";
import { ContentSummary, decodeMark, encodeMark, type StoreMark } from "./mark.js";
import { type StateTable, stateRecords } from "./state-table.js";

type StateLoader = Pick<StateTable, "load">;

/** Verifies as `loadContent` does, but keeps no state records: those of the store in use may fill the heap. */
export async function verifyContent(ordered: OrderedStore): Promise<StoreMark> {
  const files = await BlockFiles.open(ordered.blockDisk);
  const blocks = new BlockTable({ blockCacheBytesMax: 0 }, ordered, files);
  return loadContent(ordered, { blocks, files, state: { load: () => {} } });
}

/**
 * Fills `blocks`, `files` and `state`, and returns the mark. Reads no block. Writes a first mark into an empty store.
 * DamageError if the content does not match the mark.
 */
export async function loadContent(
  ordered: OrderedStore,
  {
    blocks,
    files,
    state,
  }: { readonly blocks: BlockTable; readonly files: BlockFiles; readonly state: StateLoader },
): Promise<StoreMark> {
  const content = new ContentSummary();
  await loadState(ordered, state, content);
  await loadBlockKeys(ordered, blocks, content);
  const bytes = await ordered.get(markKey);
  if (bytes === undefined) return makeFresh(ordered, content, files);
  const mark = decodeMark(bytes);
  if (typeof mark === "string") throw damagedStore(ordered.location, `its mark ${mark}`);
  if (!mark.content.equals(content)) {
    throw damagedStore(
      ordered.location,
      `it holds ${content}, but batch ${mark.batches} (applied index ${mark.applied.index}) left ${mark.content}: ` +
        "a batch or a record is missing",
    );
  }
  findFiles(ordered, blocks, files);
  return mark;
}

function findFiles(ordered: OrderedStore, { index }: BlockTable, files: BlockFiles): void {
  for (let position = 0; position < index.length; position++) {
    const block = index.at(position);
    const { location } = block;
    if (location === undefined || files.found(location, block.sizeBytes)) continue;
    throw refusal(
      `revision store ${ordered.location}`,
      `${blockName(block)} is missing in the file blocks/${location.file}.blocks`,
    );
  }
}

async function makeFresh(
  ordered: OrderedStore,
  found: ContentSummary,
  files: BlockFiles,
): Promise<StoreMark> {
  if (!found.isEmpty) throw damagedStore(ordered.location, `it holds ${found}, but its mark is missing`);
  if (files.sizeBytes > 0)
    throw refusal(`revision store ${ordered.location}`, "there are files of blocks, but no mark");
  const mark: StoreMark = { applied: { index: 0, term: 0 }, batches: 0, content: new ContentSummary() };
  await ordered.batch([{ key: markKey, value: encodeMark(mark) }]);
  return mark;
}

async function loadState(ordered: OrderedStore, state: StateLoader, content: ContentSummary): Promise<void> {
  for await (const slice of stateRecords(ordered.location, ordered.entries(allState, undefined))) {
    for (const { key, value, checksum } of slice) {
      state.load(key, value, checksum);
      content.addState(checksum);
    }
  }
}

async function loadBlockKeys(
  ordered: OrderedStore,
  blocks: BlockTable,
  content: ContentSummary,
): Promise<void> {
  let previous: StoredBlockKey | undefined;
  for await (const slice of ordered.keys(allBlocks)) {
    const keys: IndexedBlock[] = [];
    for (const bytes of slice) {
      const key = decodeStoredKey(bytes);
      if (key === undefined) throw damagedStore(ordered.location, "it holds a block under a malformed key");
      if (previous !== undefined && previous.main === key.main && previous.sub === key.sub) {
        throw damagedStore(
          ordered.location,
          `it holds two blocks that start at revision ${key.main}.${key.sub}`,
        );
      }
      previous = key;
      keys.push(indexedBlock(key, key.location));
      content.addBlock(withoutLocation(bytes));
    }
    blocks.index.replace([{ from: blocks.index.length, to: blocks.index.length, added: keys }]);
  }
}
