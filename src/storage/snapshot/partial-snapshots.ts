/**
 * A database for the next snapshot, with blocks that the sender leaves out (held-blocks.ts): those of a snapshot that broke off,
 * or of the store in use. So a member that needs gigabytes gets them in spite of breaks, and then only what has changed meanwhile.
 */
import { rm } from "node:fs/promises";
import type { Clock } from "../../core/ports/clock.js";
import type { BlockTaker } from "../../core/ports/revision-store.js";
import type { MemoryShares } from "../../memory/port.js";
import { makeSubdirectory, removedOnFailure } from "../directory.js";
import { allBlocks } from "../leveldb/keys.js";
import { withLevelStore } from "../leveldb/level/level-store.js";
import { type IncomingDirectory, makeIncoming } from "../leveldb/store-directory.js";
import { encodeHeld } from "./held-blocks.js";

/** A snapshot comes soon after the RPC that lists its blocks, or it is sent again soon after a break. */
const keptMsMax = 600_000;

export class PartialSnapshots {
  private next: IncomingDirectory | undefined;
  private isListed = false;

  constructor(
    private readonly directory: string,
    private readonly clock: Pick<Clock, "after">,
    private readonly shares: MemoryShares,
  ) {}

  /** The list of blocks for the sender. `share` puts those of the store in use into a new database. */
  async held(share: (target: BlockTaker) => Promise<void>): Promise<Uint8Array> {
    const begun = this.take() ?? (await this.begin(share));
    const list = await listBlocks(begun, this.shares).finally(() => this.keep(begun));
    this.isListed = true;
    return list;
  }

  /** Undefined if nothing was begun. The caller then owns the database. */
  take(): IncomingDirectory | undefined {
    const begun = this.next;
    this.next = undefined;
    return begun;
  }

  /** Keeps a database that has a part of a snapshot for the next one. */
  async keep(begun: IncomingDirectory): Promise<void> {
    if (this.next !== undefined) return remove(begun);
    this.next = begun;
    this.isListed = false;
    this.clock.after(keptMsMax, () => {
      if (this.next === begun) this.drop();
    });
  }

  /** Frees the space of a snapshot that broke off, unless a sender has just been told of its blocks. */
  dropUnlisted(): void {
    if (!this.isListed) this.drop();
  }

  private drop(): void {
    const begun = this.take();
    // The next start would remove it too.
    if (begun !== undefined) remove(begun).catch(() => {});
  }

  private async begin(share: (target: BlockTaker) => Promise<void>): Promise<IncomingDirectory> {
    await makeSubdirectory(this.directory);
    const begun = await makeIncoming(this.directory);
    await removedOnFailure(begun.path, () =>
      withLevelStore(begun.path, { create: true, shares: this.shares }, share),
    );
    return begun;
  }
}

function listBlocks({ path }: IncomingDirectory, shares: MemoryShares): Promise<Uint8Array> {
  return withLevelStore(path, { create: true, shares }, async (ordered) => {
    const keys: Uint8Array[] = [];
    for await (const slice of ordered.keys(allBlocks)) keys.push(...slice);
    return encodeHeld(keys);
  });
}

function remove({ path }: IncomingDirectory): Promise<void> {
  return rm(path, { recursive: true, force: true });
}
