/**
 * Reads all blocks in files in the background. A start and a hash need only their heads (block-heads.ts), so without this, a damaged
 * block would be found by the first reader, perhaps after years, when no other member has the data any more.
 *
 * It compares each block with its heads, and gives heads to a block that an earlier release wrote without.
 */

import { equalBytes } from "../../../base/bytes.js";
import { limits } from "../../../base/limits.js";
import type { RevisionId } from "../../../core/mvcc/contract.js";
import type { Clock } from "../../../core/ports/clock.js";
import type { DiskHeadroom } from "../../../core/ports/disk-headroom.js";
import { damagedStore } from "../damage.js";
import type { DurableContent } from "../durable-content.js";
import { encodeStoredKey, type StoredBlockKey } from "../keys.js";
import type { WriterLock } from "../writer-lock.js";
import { Block } from "./block-codec.js";
import { headsOf } from "./block-heads.js";
import type { IndexedBlock } from "./block-index.js";
import { blockName } from "./block-table.js";

export class BlockCheck {
  private next: RevisionId = { main: 0, sub: 0 };
  private restUntilMs = 0;

  constructor(
    private readonly store: { readonly content: DurableContent; readonly writerLock: WriterLock },
    private readonly deps: {
      readonly clock: Pick<Clock, "monotonicMs">;
      readonly headroom: Pick<DiskHeadroom, "fits">;
    },
  ) {}

  /** Checks the next blocks: limits.blockCheckBytes of them, or the rest. Errors: DamageError; Stopped. */
  step(): Promise<void> | undefined {
    return this.deps.clock.monotonicMs() < this.restUntilMs ? undefined : this.checkNext();
  }

  private async checkNext(): Promise<void> {
    const { index } = this.store.content.blocks;
    const missing: (readonly [IndexedBlock, Uint8Array])[] = [];
    let missingBytes = 0;
    let bytes = 0;
    while (bytes < limits.blockCheckBytes) {
      const position = this.nextPosition();
      if (position === index.length) {
        this.next = { main: 0, sub: 0 };
        this.restUntilMs = this.deps.clock.monotonicMs() + limits.blockCheckRestMs;
        break;
      }
      const key = index.at(position);
      this.next = { main: key.main, sub: key.sub + 1 };
      // A start has read the others.
      if (key.location === undefined) continue;
      bytes += key.sizeBytes;
      // With new memory for each block, V8 would mark the whole heap every few seconds.
      const memory = this.store.content.memory.pool.take(key.sizeBytes);
      const heads = await this.missingHeads(await this.read(key, memory), key);
      this.store.content.memory.pool.giveBack(memory);
      if (heads === undefined) continue;
      missing.push([key, heads]);
      missingBytes += heads.length;
    }
    // On a full disk, the next pass tries again.
    if (missing.length > 0 && this.deps.headroom.fits(missingBytes, "kept"))
      await this.store.writerLock.write(() => this.addHeads(missing));
  }

  /** The first block that starts at `next` or later. */
  private nextPosition(): number {
    const { index } = this.store.content.blocks;
    const { main, sub } = this.next;
    const floor = index.floor(main, sub);
    const found = floor < 0 ? undefined : index.at(floor);
    return found?.main === main && found.sub === sub ? floor : floor + 1;
  }

  private async read(key: StoredBlockKey, memory: Uint8Array): Promise<Block> {
    const { blocks, files } = this.store.content;
    const release = files.hold();
    try {
      return await blocks.loadFromDisk(key, memory);
    } finally {
      await release();
    }
  }

  /** Undefined if LevelDB has them. */
  private async missingHeads(block: Block, key: StoredBlockKey): Promise<Uint8Array | undefined> {
    const heads = headsOf(block);
    const { ordered } = this.store.content;
    if (heads.length === 0) return undefined;
    const stored = await ordered.get(encodeStoredKey(key, key.location));
    // The block may be gone since it was read.
    if (stored === undefined) return undefined;
    if (stored.length === 0) return heads;
    if (equalBytes(stored, heads)) return undefined;
    throw damagedStore(ordered.location, `${blockName(key)} differs from its head`);
  }

  private async addHeads(missing: readonly (readonly [IndexedBlock, Uint8Array])[]): Promise<void> {
    const { ordered, blocks } = this.store.content;
    // Never write the key of a block that is gone.
    const present = missing.filter(([key]) => blocks.index.has(key));
    if (present.length === 0) return;
    await ordered.batch(present.map(([key, value]) => ({ key: encodeStoredKey(key, key.location), value })));
    for (const [key, heads] of present) blocks.noteHeads(key, new Block(heads, true));
  }
}
