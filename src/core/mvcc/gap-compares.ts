/**
 * Comparisons with a revision in a gap (gaps.ts). For clients they are arithmetic, as in etcd. In a log entry, such a comparison is false:
 * releases up to 0.2 apply it so, and the effect of an entry must be the same on each member, on a standby, and in a restored backup.
 *
 * So the member that proposes a transaction moves each operand out of its gap. No key has a revision there, so the result is the same.
 *
 * Example: with a gap between 7 and 1000, `mod < 9` becomes `mod < 1000`, `mod > 9` becomes `mod > 7`, and `mod != 9` becomes `mod != -1`.
 */
import { ProtoReader, ProtoWriter } from "../../base/protobuf/protowire.js";
import type { Gaps } from "./gaps.js";
import { type Compare, CompareResult } from "./requests.js";

const compareField = 1;
const nestedTxnField = 4;
const resultField = 1;
const createRevisionField = 5;
const modRevisionField = 6;

export function hasOperandInGap({ operand }: Compare, gaps: Gaps): boolean {
  return (operand?.kind === "mod" || operand?.kind === "create") && gaps.has(operand.value);
}

/** `txn` must be canonical (apply/canonical-request.ts), and so is the result. Returns `txn` itself if no operand is in a gap. */
export function withoutGapOperands(txn: Uint8Array, gaps: Gaps): Uint8Array {
  if (gaps.isEmpty) return txn;
  const inOp = (field: number, request: Uint8Array): Uint8Array =>
    field === nestedTxnField ? withoutGapOperands(request, gaps) : request;
  return mapFields(txn, (field, part) =>
    field === compareField ? moveOperand(part, gaps) : mapFields(part, inOp),
  );
}

function moveOperand(compare: Uint8Array, gaps: Gaps): Uint8Array {
  let result: number = CompareResult.Equal;
  for (const reader = new ProtoReader(compare); reader.more;) {
    const start = reader.position;
    const tag = reader.tag();
    const field = tag >>> 3;
    if (field === resultField) result = reader.uint32();
    else if (field !== createRevisionField && field !== modRevisionField) reader.skip(tag);
    else {
      const gap = gaps.around(reader.int64());
      if (gap === undefined) break;
      const operand =
        result === CompareResult.Less ? gap.next : result === CompareResult.Greater ? gap.last : -1;
      const writer = new ProtoWriter(compare.length + 16).raw(compare.subarray(0, start));
      return writer.varint(tag).varintBig(BigInt(operand)).raw(compare.subarray(reader.position)).finish();
    }
  }
  return compare;
}

/** Maps the fields of a message whose fields are all messages. Copies nothing until `map` changes one. */
function mapFields(message: Uint8Array, map: (field: number, part: Uint8Array) => Uint8Array): Uint8Array {
  let writer: ProtoWriter | undefined;
  for (const reader = new ProtoReader(message); reader.more;) {
    const start = reader.position;
    const field = reader.tag() >>> 3;
    const part = reader.slice();
    const mapped = map(field, part);
    if (mapped !== part) writer ??= new ProtoWriter(message.length + 16).raw(message.subarray(0, start));
    writer?.bytesFieldAlways(field, mapped);
  }
  return writer?.finish() ?? message;
}
