/** Sends a snapshot: the durable store at one moment, in the format of snapshot-format.ts. Blocks go as they are, and the receiver finds their dead revisions as a start does. */

import { emptyBytes } from "../../base/bytes.js";
import { limits } from "../../base/limits.js";
import type { StoreSnapshot } from "../../core/ports/revision-store.js";
import { Chunks, withHash } from "../chunks.js";
import { ContentView } from "../leveldb/content-view.js";
import { damagedStore } from "../leveldb/damage.js";
import { decodeStoredKey, recordKinds, startOfKind, withoutLocation } from "../leveldb/keys.js";
import { ContentSummary, encodeMark } from "../leveldb/mark.js";
import { decodeHeld, type HeldBlocks } from "./held-blocks.js";
import {
  checkRecord,
  digestBytes,
  encodeRecordLengths,
  encodeSnapshotHeader,
  encodeTrailerCount,
  heldValue,
  snapshotMagic,
  snapshotVersions,
} from "./snapshot-format.js";

/** Blocks and state records. The mark is in the header. */
const snapshotRange = { from: startOfKind(recordKinds.block), to: startOfKind(recordKinds.mark) };

export class LevelSnapshot extends ContentView implements StoreSnapshot {
  private bytes = this.content.blocks.index.sizeBytes + snapshotMagic.length + digestBytes;

  get sizeBytes(): number {
    return this.bytes;
  }

  /** Rejects with DamageError, without sending the trailer, if the store does not match its mark. */
  async *chunks(heldKeys = emptyBytes): AsyncGenerator<Uint8Array> {
    let bytes = 0;
    for await (const chunk of withHash(this.records(decodeHeld(heldKeys)))) {
      bytes += chunk.length;
      yield chunk;
    }
    this.bytes = bytes;
  }

  /** All but the digest. */
  private async *records(held: HeldBlocks): AsyncGenerator<Uint8Array> {
    const chunks = new Chunks(limits.snapshotChunkBytes, this.memory.pool);
    const { location } = this.content.ordered;
    const content = new ContentSummary();
    let count = 0;
    const version = held.isEmpty ? snapshotVersions.whole : snapshotVersions.partial;
    chunks.add(encodeSnapshotHeader(encodeMark(this.mark), version));
    for await (const slice of this.view.entries(snapshotRange, {
      needs: (key) => !held.has(key),
      borrows: true,
    })) {
      for (const [storedKey, value] of slice) {
        count++;
        const stored = storedKey[0] === recordKinds.block ? decodeStoredKey(storedKey) : undefined;
        const isHeld = stored !== undefined && held.has(stored);
        const key = isHeld ? withoutLocation(storedKey) : storedKey;
        const wrong = isHeld ? undefined : checkRecord(key, value, content);
        if (wrong !== undefined) throw damagedStore(location, wrong);
        if (isHeld) content.addBlock(key);
        chunks.add(encodeRecordLengths(key.length, isHeld ? heldValue : value.length));
        chunks.add(key);
        if (!isHeld) chunks.add(value);
        yield* chunks.takeFull();
        await this.nextStep();
      }
    }
    if (!content.equals(this.mark.content)) {
      throw damagedStore(location, `a pass over it found ${content} instead of ${this.mark.content}`);
    }
    chunks.add(encodeTrailerCount(count));
    yield* chunks.takeAll();
  }
}
