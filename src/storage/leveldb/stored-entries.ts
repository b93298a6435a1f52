/**
 * Reads a range of records as if LevelDB held them all: each large block is fetched from its file, and its key loses the
 * location.
 */

import { allocateBytes } from "../../base/bytes.js";
import { limits } from "../../base/limits.js";
import type { BufferPool } from "../../memory/port.js";
import type { BlockFiles } from "./blocks/block-files.js";
import { decodeStoredKey, recordKinds, type StoredBlockKey, withoutLocation } from "./keys.js";
import type { KeyRange, OrderedStore, OrderedView, StoreEntry } from "./level/ordered-store.js";
import type { FilePart } from "./reads/file-runs.js";

/**
 * Says whether a block in a file is read. If not, its entry is that of LevelDB: the key has the location, and the value is `heads`
 * (block-heads.ts), which may be empty.
 */
export type NeedsBlock = (key: StoredBlockKey, heads: Uint8Array) => boolean;

export const everyBlock: NeedsBlock = () => true;
export const blocksWithoutHeads: NeedsBlock = (_key, heads) => heads.length === 0;

export interface Pass {
  readonly needs: NeedsBlock;
  /** True if the caller needs a slice only until it asks for the next one. Its memory is then used again. */
  readonly borrows?: boolean;
}

/** Consecutive records, whose blocks are read together. */
interface Window {
  readonly entries: StoreEntry[];
  /** `position`: in `entries`. */
  readonly parts: (FilePart & { readonly position: number })[];
  sizeBytes: number;
}

/**
 * Iterates like `OrderedStore.entries`. A block that is missing in its file has too few bytes, which the caller notices by the size in the
 * key. While the caller works on a slice, the next one is read.
 */
export async function* storedEntries(
  ordered: OrderedStore,
  files: BlockFiles,
  range: KeyRange,
  {
    needs,
    borrows,
    view,
    pool,
  }: Pass & { readonly view: OrderedView | undefined; readonly pool: BufferPool },
): AsyncGenerator<readonly StoreEntry[]> {
  const allocate = borrows === true ? (bytes: number) => pool.take(bytes) : allocateBytes;
  const read = async ({ entries, parts }: Window) => {
    const { buffer, values } = await files.readParts(parts, allocate);
    for (const part of parts)
      entries[part.position] = [withoutLocation(entries[part.position]![0]), values.get(part)!];
    return { entries, buffer };
  };
  async function* hand(reading: ReturnType<typeof read>): AsyncGenerator<readonly StoreEntry[]> {
    const { entries, buffer } = await reading;
    yield entries;
    pool.giveBack(buffer);
  }
  for await (const slice of ordered.entries(range, view)) {
    let next: ReturnType<typeof read> | undefined;
    for (const window of windowsOf(slice, needs)) {
      const reading = read(window);
      // A caller that stops early never awaits it. Its failure does not matter then.
      reading.catch(() => undefined);
      if (next !== undefined) yield* hand(next);
      next = reading;
    }
    if (next !== undefined) yield* hand(next);
  }
}

/** Splits a slice of LevelDB into windows of about limits.blockReadBytesMax. */
function* windowsOf(slice: readonly StoreEntry[], needs: NeedsBlock): Generator<Window> {
  let window: Window = { entries: [], parts: [], sizeBytes: 0 };
  for (const entry of slice) {
    if (window.sizeBytes >= limits.blockReadBytesMax) {
      yield window;
      window = { entries: [], parts: [], sizeBytes: 0 };
    }
    const key = entry[0][0] === recordKinds.block ? decodeStoredKey(entry[0]) : undefined;
    const position = window.entries.push(entry) - 1;
    if (key?.location === undefined || !needs(key, entry[1])) window.sizeBytes += entry[1].length;
    else {
      window.parts.push({ location: key.location, sizeBytes: key.sizeBytes, position });
      window.sizeBytes += key.sizeBytes;
    }
  }
  if (window.entries.length > 0) yield window;
}
