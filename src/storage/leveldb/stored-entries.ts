/**
 * Reads a range of records as if LevelDB held them all: each large block is fetched from its file, and its key loses the
 * location.
 */
import { limits } from "../../base/limits.js";
import type { BlockFiles } from "./block-files.js";
import {
  type BlockLocation,
  decodeStoredKey,
  recordKinds,
  type StoredBlockKey,
  withoutLocation,
} from "./keys.js";
import type { KeyRange, OrderedStore, OrderedView, StoreEntry } from "./ordered-store.js";

/**
 * Says whether a block in a file is read. If not, its entry is that of LevelDB: the key has the location, and the value is `heads`
 * (block-heads.ts), which may be empty.
 */
export type NeedsBlock = (key: StoredBlockKey, heads: Uint8Array) => boolean;

export const everyBlock: NeedsBlock = () => true;
export const blocksWithoutHeads: NeedsBlock = (_key, heads) => heads.length === 0;

/** Records that are neighbours in the range, and either in LevelDB or one after the other in a file. */
interface Run {
  readonly entries: StoreEntry[];
  /** Where the blocks lie; undefined if `entries` has their values already. */
  readonly location: BlockLocation | undefined;
  readonly sizes: number[];
  sizeBytes: number;
}

/**
 * As `OrderedStore.entries`. A block that is missing in its file has too few bytes, which the caller notices by the size in
 * the key. While the caller works on a slice, the next one is read.
 */
export async function* storedEntries(
  ordered: OrderedStore,
  files: BlockFiles,
  range: KeyRange,
  { needs, view }: { readonly needs: NeedsBlock; readonly view: OrderedView | undefined },
): AsyncGenerator<readonly StoreEntry[]> {
  for await (const slice of ordered.entries(range, view)) {
    let next: Promise<readonly StoreEntry[]> | undefined;
    for (const run of runsOf(slice, needs)) {
      const reading = readRun(files, run);
      // A caller that stops early never awaits it. Its failure does not matter then.
      reading.catch(() => undefined);
      if (next !== undefined) yield await next;
      next = reading;
    }
    if (next !== undefined) yield await next;
  }
}

/** Splits a slice of LevelDB into runs of about limits.blockReadBytesMax. */
function* runsOf(slice: readonly StoreEntry[], needs: NeedsBlock): Generator<Run> {
  let run: Run | undefined;
  for (const entry of slice) {
    const key = entry[0][0] === recordKinds.block ? decodeStoredKey(entry[0]) : undefined;
    const location = key?.location !== undefined && needs(key, entry[1]) ? key.location : undefined;
    if (run === undefined || !continues(run, location)) {
      if (run !== undefined) yield run;
      run = { entries: [], location, sizes: [], sizeBytes: 0 };
    }
    const sizeBytes = location === undefined ? entry[1].length : key!.sizeBytes;
    run.entries.push(entry);
    run.sizes.push(sizeBytes);
    run.sizeBytes += sizeBytes;
  }
  if (run !== undefined) yield run;
}

function continues(run: Run, location: BlockLocation | undefined): boolean {
  if (run.location === undefined || location === undefined) return run.location === location;
  const follows =
    location.file === run.location.file && location.offset === run.location.offset + run.sizeBytes;
  return follows && run.sizeBytes < limits.blockReadBytesMax;
}

async function readRun(files: BlockFiles, run: Run): Promise<readonly StoreEntry[]> {
  if (run.location === undefined) return run.entries;
  const bytes = await files.read(run.location, run.sizeBytes);
  let end = 0;
  return run.entries.map(([key], at): StoreEntry => {
    const start = end;
    end += run.sizes[at]!;
    return [withoutLocation(key), bytes.subarray(start, end)];
  });
}
