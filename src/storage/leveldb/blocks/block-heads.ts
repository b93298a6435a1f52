/**
 * The heads of a block: the same revisions in the same format, but with the heads of their pairs (core/mvcc/key-value.ts). LevelDB holds
 * them beside the location of a block that lies in a file. So a start, a hash and a compaction take a time that depends on the number of
 * keys, and not on the size of their values.
 *
 * Short pairs and long keys have no heads, which would take too much of the space that they save. Nor have the blocks that an earlier
 * release wrote, until `BlockCheck` has read them. Such a block is read as a whole.
 */
import { emptyBytes } from "../../../base/bytes.js";
import { limits } from "../../../base/limits.js";
import { headOf } from "../../../core/mvcc/key-value.js";
import { columnsOf } from "../pending/revision-columns.js";
import { type Block, encodeBlock } from "./block-codec.js";

/** Empty if the pairs are short, or mostly keys. */
export function headsOf(block: Block): Uint8Array {
  if (block.sizeBytes < block.count * limits.headPairBytesMin) return emptyBytes;
  const heads = block.records().map((record) => ({ ...record, keyValue: headOf(record.keyValue) }));
  const headBytes = heads.reduce((sum, { keyValue }) => sum + keyValue.length, 0);
  if (headBytes > block.sizeBytes * limits.headsPartMax) return emptyBytes;
  return encodeBlock(columnsOf(heads), 0, heads.length).bytes;
}
