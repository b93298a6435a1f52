/**
 * Keeps a compaction from filling the disk. It writes live revisions again, and the old files stay as long as one of their blocks is in
 * use. So files are emptied while there still is the space to move their blocks.
 */
import { limits } from "../../base/limits.js";
import { memoryShares } from "../../base/memory-shares.js";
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
  /** Before the last slice. */
  private levelBytes: number;

  constructor(
    private readonly store: CompactedStore,
    private readonly deps: Pick<RevisionStoreDeps, "headroom" | "logger">,
  ) {
    this.bytesBefore = store.content.files.sizeBytes;
    this.levelBytes = store.content.levelBytes.onDisk;
  }

  /** Before each slice; returns the bytes that it may copy. Waits until there is room. */
  async make(next: CompactionCursor): Promise<number> {
    const { headroom, logger } = this.deps;
    const longBytes = memoryShares.compactionCopyBytesMax;
    const sliceBytes = this.takeLevelGrowth();
    await headroom.measure();
    for (let isFirst = true; ; isFirst = false) {
      this.store.turns.check();
      if (headroom.fits(limits.blockFileBytes + longBytes, "kept")) return longBytes;
      const mayCopy = (await this.emptyFilesInTime(next)) || this.leavesRoomForStart();
      if (mayCopy && (await this.leavesRoomForMerge(sliceBytes))) return limits.blockReadBytesMax;
      if (isFirst) logger.warn("storage/leveldb", "the compaction waits for free disk space");
      await headroom.nextCheck();
    }
  }

  /** At each start, LevelDB turns its log into a table. */
  private leavesRoomForStart(): boolean {
    const { files, levelBytes } = this.store.content;
    // Keys that were written together die together, and their blocks need no copy.
    const hasCopiedLittle = files.sizeBytes < this.bytesBefore + limits.blockReadBytesMax / 2;
    const tableBytes = Math.min(limits.diskReserveBytesMin, levelBytes.onDisk);
    return this.deps.headroom.fits(hasCopiedLittle ? 0 : limits.blockReadBytesMax + tableBytes, "used");
  }

  /** What the last slice has written to LevelDB, which is mostly the heads of the blocks that it copied. */
  private takeLevelGrowth(): number {
    const before = this.levelBytes;
    this.levelBytes = this.store.content.levelBytes.onDisk;
    return Math.min(Math.max(this.levelBytes - before, 0), limits.blockReadBytesMax);
  }

  /** False only for a merge that is near and has no chance. On a disk that the member has filled itself, a wait may never end. */
  private async leavesRoomForMerge(sliceBytes: number): Promise<boolean> {
    return this.deps.headroom.fits(await this.store.content.ordered.mergeBytesAfter(sliceBytes), "used");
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
