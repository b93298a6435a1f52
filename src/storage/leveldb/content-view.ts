/** The durable content at one moment, decoded and without the revisions that were marked as dead then. Each block of a pass is a step. */
import type { Revision } from "../../base/brand.js";
import { keyAfter } from "../../base/collections/key-interval.js";
import type { StoreView } from "../../core/ports/revision-store.js";
import { Block, encodeBlock } from "./blocks/block-codec.js";
import { type DeadRecords, liveRecords } from "./compaction/dead-records.js";
import { damagedStore } from "./damage.js";
import type { DurableContent, HeldView } from "./durable-content.js";
import { allBlocks, allState, decodeStoredKey, encodeStateKey } from "./keys.js";
import type { StoreMark } from "./mark.js";
import { columnsOf } from "./pending/revision-columns.js";
import { stateRecords } from "./state-table.js";
import { blocksWithoutHeads, everyBlock, type Pass } from "./stored-entries.js";

export class ContentView implements StoreView {
  readonly compactedRevision: Revision;
  protected readonly view: HeldView;
  protected readonly mark: StoreMark;
  /** The dead records of each block. */
  private readonly dead: readonly (DeadRecords | undefined)[];
  private isClosed = false;

  /** No batch may be running at the call. `closed` is called once, when the view is closed. */
  constructor(
    protected readonly content: DurableContent,
    private readonly closed: () => void,
  ) {
    this.view = content.view();
    this.mark = content.mark;
    this.dead = content.blocks.index.marks();
    this.compactedRevision = content.blocks.index.compactedRevision;
  }

  get memory() {
    return this.content.memory;
  }

  get nextStep() {
    return this.content.nextStep;
  }

  get applied() {
    return this.mark.applied;
  }

  revisions({ borrows = false } = {}): AsyncIterable<Block> {
    return this.blocks({ needs: everyBlock, borrows });
  }

  heads(): AsyncIterable<Block> {
    return this.blocks({ needs: blocksWithoutHeads });
  }

  private async *blocks(pass: Pass): AsyncGenerator<Block> {
    const { blocks, ordered } = this.content;
    let seen = 0;
    for await (const slice of this.view.entries(allBlocks, pass)) {
      for (const [encodedKey, bytes] of slice) {
        const key = decodeStoredKey(encodedKey);
        if (key === undefined) throw damagedStore(ordered.location, "it holds a block under a malformed key");
        const dead = this.dead[seen++];
        const block = blocks.verified(bytes, key, key.location !== undefined);
        if (block.isHead) blocks.noteHeads(key, block);
        if (dead === undefined) yield block;
        else yield* this.livePart(block, dead, pass);
        await this.nextStep();
      }
    }
    // LevelDB may end an iteration early without an error.
    if (seen !== this.dead.length)
      throw damagedStore(ordered.location, `a pass over ${this.dead.length} blocks found ${seen}`);
  }

  /** Yields one block, or none. */
  private *livePart(block: Block, dead: DeadRecords, { borrows }: Pass): Generator<Block> {
    const records = liveRecords(block, dead);
    if (records.length === 0) return;
    const { bytes } = encodeBlock(columnsOf(records), 0, records.length, this.content.memory.pool);
    yield new Block(bytes, block.isHead);
    if (borrows === true) this.content.memory.pool.giveBack(bytes);
  }

  async *state(): AsyncGenerator<(readonly [key: string, value: Uint8Array])[]> {
    const { location } = this.content.ordered;
    let seen = 0;
    for await (const slice of stateRecords(location, this.view.entries(allState, { needs: everyBlock }))) {
      seen += slice.length;
      yield slice.map(({ key, value }) => [key, value] as const);
      await this.nextStep();
    }
    const { stateCount } = this.mark.content;
    if (seen !== stateCount)
      throw damagedStore(location, `a pass over ${stateCount} state records found ${seen}`);
  }

  async stateAgain(key: string): Promise<Uint8Array> {
    const { location } = this.content.ordered;
    const range = { from: encodeStateKey(key), to: encodeStateKey(keyAfter(key)) };
    for await (const [record] of stateRecords(location, this.view.entries(range, { needs: everyBlock })))
      if (record !== undefined) return record.value;
    throw damagedStore(location, `the state record ${JSON.stringify(key)} is missing`);
  }

  close(): Promise<void> {
    if (!this.isClosed) this.closed();
    this.isClosed = true;
    return this.view.close();
  }
}
