/** Parses a received snapshot: chunks of any size in, complete records out. Any error in the stream rejects it. */

import { createHash } from "node:crypto";
import { assert } from "../../base/assert.js";
import { equalBytes, uint32At } from "../../base/bytes.js";
import { StoreError } from "../../base/etcd/errors.js";
import { limits } from "../../base/limits.js";
import { ByteSource } from "../chunks.js";
import { ContentSummary, decodeMark, type StoreMark } from "../leveldb/mark.js";
import {
  checkRecord,
  digestBytes,
  heldValue,
  markBytesMax,
  snapshotMagic,
  snapshotVersions,
  trailerStart,
} from "./snapshot-format.js";

/** The error for an incomplete or altered snapshot. The sender may try again. */
export function refusedSnapshot(what: string): StoreError {
  return new StoreError({ code: "Other", status: "DataLoss", text: `snapshot refused: ${what}` });
}

export class SnapshotReader {
  private readonly source: ByteSource;
  private readonly hash = createHash("sha256");
  private mark: StoreMark | undefined;

  constructor(chunks: AsyncIterable<Uint8Array>) {
    this.source = new ByteSource(chunks, () => refusedSnapshot("it ends too early"));
  }

  /** Must be called first. */
  async readMark(): Promise<StoreMark> {
    assert(this.mark === undefined, "the mark is read once");
    if (!equalBytes(await this.take(snapshotMagic.length), snapshotMagic))
      throw refusedSnapshot("it is not a snapshot of quorate");
    const version = await this.takeUint32();
    if (version !== snapshotVersions.whole && version !== snapshotVersions.partial)
      throw refusedSnapshot(`this version does not know format ${version}`);
    const length = await this.takeUint32();
    if (length > markBytesMax) throw refusedSnapshot("its header is damaged");
    const mark = decodeMark(await this.take(length));
    if (typeof mark === "string") throw refusedSnapshot(`its mark ${mark}`);
    this.mark = mark;
    return mark;
  }

  /** All records, each verified. A block that is left out has no value. Ends without an error only if the stream was complete and matches its mark. */
  async *records(): AsyncGenerator<readonly [key: Uint8Array, value: Uint8Array | undefined]> {
    assert(this.mark !== undefined, "the mark is read before the records");
    const content = new ContentSummary();
    let count = 0;
    for (;;) {
      const keyBytes = await this.takeUint32();
      if (keyBytes === trailerStart) break;
      const valueBytes = await this.takeUint32();
      const isHeld = valueBytes === heldValue;
      if (
        keyBytes === 0 ||
        keyBytes > limits.stateKeyBytesMax + 1 ||
        (valueBytes > limits.snapshotRecordBytesMax && !isHeld)
      ) {
        throw refusedSnapshot(`record ${count} has a length out of bounds`);
      }
      const key = await this.take(keyBytes);
      const value = isHeld ? undefined : await this.take(valueBytes);
      const wrong = value === undefined ? undefined : checkRecord(key, value, content);
      if (wrong !== undefined) throw refusedSnapshot(wrong);
      if (value === undefined) content.addBlock(key);
      count++;
      yield [key, value];
    }
    const expected = (await this.takeUint32()) * 2 ** 32 + (await this.takeUint32());
    if (expected !== count) throw refusedSnapshot(`it holds ${count} records instead of ${expected}`);
    await this.verifyEnd();
    if (this.mark === undefined || !this.mark.content.equals(content)) {
      throw refusedSnapshot(`it holds ${content} instead of ${this.mark?.content}`);
    }
  }

  /** Ends the stream early, so that the sender can stop. */
  stop(): Promise<void> {
    return this.source.stop();
  }

  private async takeUint32(): Promise<number> {
    return uint32At(await this.take(4), 0);
  }

  private async take(count: number): Promise<Uint8Array> {
    const bytes = await this.source.take(count);
    this.hash.update(bytes);
    return bytes;
  }

  /** The digest must be right, and the end of the stream. */
  private async verifyEnd(): Promise<void> {
    if (!equalBytes(this.hash.digest(), await this.source.take(digestBytes)))
      throw refusedSnapshot("it fails its digest");
    for await (const { length } of this.source.rest())
      if (length > 0) throw refusedSnapshot("bytes follow its end");
  }
}
