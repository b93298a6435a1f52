/**
 * Evicts a pair that a put has replaced, once the watches have it. Kubernetes wants the pair before each write, and never asks for it again.
 * In the cache it would outlive the young generation, and V8 marks the whole heap after each 64 MB of such buffers.
 */
import type { Revision } from "../../../base/brand.js";
import { cachedPair } from "../blocks/block-cache.js";
import type { CachedPair, IndexedBlock } from "../blocks/block-index.js";
import type { BlockTable } from "../blocks/block-table.js";

export class ReplacedPairs {
  private noted: (readonly [IndexedBlock, CachedPair])[] = [];

  constructor(private readonly blocks: BlockTable) {}

  note(main: Revision, sub: number): void {
    const indexed = this.blocks.index.holderOf(main, sub);
    if (indexed === undefined) return;
    const pair = cachedPair(indexed, main, sub);
    if (pair !== undefined) this.noted.push([indexed, pair]);
  }

  /** Call it when an entry has ended. */
  dropAfterTurn(): void {
    const { noted } = this;
    if (noted.length === 0) return;
    this.noted = [];
    setImmediate(() => {
      for (const [indexed, pair] of noted) this.blocks.cache.removePair(indexed, pair);
    });
  }
}
