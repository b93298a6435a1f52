/**
 * Keeps a compaction from filling the disk. It writes live revisions again, and the old files stay as long as one of their blocks is in
 * use. So files are emptied while there still is the space to move their blocks.
 */
import { limits } from "../../base/limits.js";
import type { CompactionCursor } from "./compaction.js";
import type { DurableContent } from "./durable-content.js";
import type { RevisionStoreDeps } from "./store-deps.js";
import type { WriteTurns } from "./write-turns.js";

/** Files with less than this in use are emptied on a nearly full disk, and by a defragmentation. */
export const densePartMin = 0.9;

/** The files that these exclude are emptied later, in the background. */
export interface MoveLimits {
  readonly isEnough?: () => boolean;
  readonly spared?: number | undefined;
}

interface CompactedStore {
  readonly content: DurableContent;
  readonly turns: WriteTurns;
  /** Empties the files of which less than `livePart` is in use. */
  moveBlocks(livePart: number, limits: MoveLimits): Promise<void>;
}

/** For one compaction, from its beginning. */
export class CompactionRoom {
  private readonly bytesBefore: number;

  constructor(
    private readonly store: CompactedStore,
    private readonly deps: Pick<RevisionStoreDeps, "headroom" | "logger">,
  ) {
    this.bytesBefore = store.content.files.sizeBytes;
  }

  /**
   * Before each slice; returns the bytes that it may copy. If there is no room, this waits before it takes the space that LevelDB needs to
   * turn its log into a table, as each start does.
   */
  async make(next: CompactionCursor): Promise<number> {
    const { content, turns } = this.store;
    const { headroom, logger } = this.deps;
    const [longBytes, shortBytes] = [
      this.store.content.memory.shares.compactionCopyBytesMax,
      limits.blockReadBytesMax,
    ];
    await headroom.measure();
    for (let isFirst = true; ; isFirst = false) {
      turns.check();
      if (headroom.fits(limits.blockFileBytes + longBytes, "kept")) return longBytes;
      if (await this.emptyFilesInTime(next)) return shortBytes;
      // Keys that were written together die together, and their blocks need no copy.
      const hasCopiedLittle = content.files.sizeBytes < this.bytesBefore + shortBytes / 2;
      const tableBytes = Math.min(limits.diskReserveBytesMin, content.levelBytes.onDisk);
      if (headroom.fits(hasCopiedLittle ? 0 : shortBytes + tableBytes, "used")) return shortBytes;
      if (isFirst) logger.warn("storage/leveldb", "the compaction waits for free disk space");
      await headroom.nextCheck();
    }
  }

  /** True if a file can be emptied after the next slice, too. */
  private async emptyFilesInTime(next: CompactionCursor): Promise<boolean> {
    const { files, blocks } = this.store.content;
    const { headroom } = this.deps;
    if (files.isHeld) return false;
    // The next slices empty this one anyway. Blocks that move before their turn leave garbage in another file.
    const spared = blocks.index.holderOf(next.main, next.sub)?.location?.file;
    if (headroom.isTight && files.sparse(densePartMin).some(({ file }) => file !== spared))
      await this.store.moveBlocks(densePartMin, { spared });
    const isEnough = (): boolean =>
      headroom.fits((files.sparse(1)[0]?.liveBytes ?? 0) + 2 * limits.blockReadBytesMax, "used");
    if (!isEnough()) await this.store.moveBlocks(1, { isEnough });
    return isEnough();
  }
}
