/** A block of the revision store, from the disk or from another member. One that is accepted can be read and searched. */
import { equal } from "node:assert/strict";
import { crc32c } from "../../../src/base/crc32c.js";
import { DamageError, RefusalError } from "../../../src/base/etcd/errors.js";
import { blockHeaderBytes, decodeAt, encodeBlock } from "../../../src/storage/leveldb/blocks/block-codec.js";
import { columnsOf } from "../../../src/storage/leveldb/pending/revision-columns.js";
import { revisions } from "../samples.js";
import type { FuzzTarget } from "../target.js";

export const target: FuzzTarget = {
  seeds: () => [1, revisions.length].map((count) => encodeBlock(columnsOf(revisions), 0, count).bytes),
  repair(input) {
    if (input.length >= blockHeaderBytes) input.writeUInt32LE(crc32c(input, 0, 4));
  },
  parse(input) {
    const block = decodeAt(revisions[0]!, input, { isHead: false });
    if (typeof block === "string") throw new DamageError(block);
    let valueBytes = 0;
    for (const [position, { main, sub, keyValue }] of block.records().entries()) {
      equal(block.find(main, sub), position);
      equal(block.mainAt(block.firstFrom(main)), main);
      valueBytes += keyValue.length;
    }
    equal(block.valueStart(0) + valueBytes, input.length);
  },
  errors: [DamageError, RefusalError],
};
