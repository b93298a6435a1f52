/**
 * Transactions that name a revision in a gap (gaps.ts). For clients, a comparison with one is arithmetic, as in etcd, and a read at one
 * fails. In a log entry, the comparison is false: earlier releases apply it so, and the effect of an entry never changes. etcd knows no gaps,
 * and would do neither.
 *
 * So the member that proposes a transaction replaces each such revision by one that has the right effect everywhere. With a gap between 7
 * and 1000, `mod < 9` becomes `mod < 1000`, `mod > 9` becomes `mod > 7`, `mod != 9` becomes `mod != -1`, and a read at 9 one at -2.
 *
 * A member of etcd replaces nothing. Beside one, all members therefore ignore the gaps of a logged transaction. Restores and other clusters do
 * not know the members, so they get such an entry with its revisions replaced, and there a read at 9 becomes one at 7.
 */
import type { Revision } from "../../base/brand.js";
import { ProtoReader, ProtoWriter } from "../../base/protobuf/protowire.js";
import type { Gap, Gaps } from "./gaps.js";
import { type Compare, CompareResult } from "./requests.js";

const compareField = 1;
const rangeOpField = 1;
const nestedTxnField = 4;
const resultField = 1;
const createRevisionField = 5;
const modRevisionField = 6;
const rangeRevisionField = 4;

/** Both systems take it for compacted, also before their first compaction. */
const neverReadable = -2;

export function hasOperandInGap({ operand }: Compare, gaps: Gaps): boolean {
  return (operand?.kind === "mod" || operand?.kind === "create") && gaps.has(operand.value);
}

/**
 * `txn` must be canonical (apply/canonical-request.ts), and so is the result. Returns `txn` itself if it names no revision in a gap.
 * `reads`: what a read in a gap shall do.
 */
export function withoutGapRevisions(txn: Uint8Array, gaps: Gaps, reads: "fail" | "succeed"): Uint8Array {
  if (gaps.isEmpty) return txn;
  const readAt = ({ last }: Gap): Revision => (reads === "fail" ? neverReadable : last);
  const inOp = (field: number, request: Uint8Array): Uint8Array => {
    if (field === rangeOpField) return moveRevision(request, [rangeRevisionField], gaps, readAt);
    return field === nestedTxnField ? withoutGapRevisions(request, gaps, reads) : request;
  };
  return mapFields(txn, (field, part) =>
    field === compareField ? moveOperand(part, gaps) : mapFields(part, inOp),
  );
}

/** No key has a revision in a gap, so the result is the same. */
function moveOperand(compare: Uint8Array, gaps: Gaps): Uint8Array {
  return moveRevision(compare, [createRevisionField, modRevisionField], gaps, ({ last, next }) => {
    const reader = new ProtoReader(compare);
    const result = reader.tag() >>> 3 === resultField ? reader.uint32() : CompareResult.Equal;
    return result === CompareResult.Less ? next : result === CompareResult.Greater ? last : -1;
  });
}

/** Replaces the revision in the first of `fields` that the message has, if it is in a gap. */
function moveRevision(
  message: Uint8Array,
  fields: readonly number[],
  gaps: Gaps,
  outOf: (gap: Gap) => Revision,
): Uint8Array {
  for (const reader = new ProtoReader(message); reader.more;) {
    const start = reader.position;
    const tag = reader.tag();
    if (!fields.includes(tag >>> 3)) {
      reader.skip(tag);
      continue;
    }
    const gap = gaps.around(reader.int64());
    if (gap === undefined) break;
    const writer = new ProtoWriter(message.length + 16).raw(message.subarray(0, start));
    return writer
      .varint(tag)
      .varintBig(BigInt(outOf(gap)))
      .raw(message.subarray(reader.position))
      .finish();
  }
  return message;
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
