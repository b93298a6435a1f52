/**
 * Draws requests at their limits for any message of the schema, from its descriptor. A field has one form in a whole request, so that
 * all 128 operations of a transaction are legal if one is.
 */
import { type DescField, type DescMessage, type DescOneof, ScalarType } from "@bufbuild/protobuf";
import { utf8Bytes } from "../../../src/base/bytes.js";
import { limits } from "../../../src/base/limits.js";
import type { Random } from "../../../src/base/prng.js";
import { ProtoWriter } from "../../../src/base/protobuf/protowire.js";
import { pick } from "../effects/draw.js";

/** All keys of the greedy clients lie in this range. */
export const greedyKeys = { key: "g", rangeEnd: "h" } as const;
/** All other texts begin so. */
export const greedyName = "g ";
export const smallKey = (number: number): string => `g/small/${number}`;
export const largeKey = (number: number): string => `g/large/${number}`;

const extremes = [1n, 2n, 1_000n, 2n ** 31n, 2n ** 53n, 2n ** 63n - 1n, -1n, -(2n ** 63n)];
/** Lengths of the lists at each depth. Each sum is within --max-txn-ops. */
const listLengths = [[1], [3, 3], [128], [60, 60], [40, 40, 40]];
export const fillBytes = limits.requestBytesMax - 64 * 1024;
/** After so many ranges, a request names single keys. With thousands, a transaction would take minutes. */
const rangesMax = 16;
/** Keys are in the heap for good, so there are few long ones. */
const longKeys = 4;
/** What long texts are filled with. All but the first grow when they are quoted or escaped. The last is no UTF-8. */
export const fillers = [utf8Bytes(" x"), utf8Bytes("é"), utf8Bytes("\x01"), Uint8Array.of(0xff)];

export class RequestShape {
  private readonly forms = new Map<DescField | DescOneof, unknown>();
  private readonly lengths: readonly number[];
  private readonly filler: Uint8Array;
  private serial: number;
  private rangesLeft = 0;

  constructor(
    private readonly type: DescMessage,
    private readonly random: Random,
  ) {
    this.lengths = pick(random, listLengths);
    this.filler = pick(random, fillers);
    this.serial = random.below(100_000);
  }

  /** Each request has the same shape, and other keys and names. */
  next(): Uint8Array {
    this.rangesLeft = rangesMax;
    return this.message(this.type, 0, fillBytes);
  }

  private form<Form>(of: DescField | DescOneof, choices: readonly Form[]): Form {
    if (!this.forms.has(of)) this.forms.set(of, pick(this.random, choices));
    return this.forms.get(of) as Form;
  }

  private message(type: DescMessage, depth: number, bytesMax: number): Uint8Array {
    const writer = new ProtoWriter(64);
    for (const member of type.members) {
      const field = member.kind === "oneof" ? this.chosen(member, depth) : member;
      const bytesLeft = bytesMax - writer.length;
      if (field.fieldKind !== "list") this.value(writer, field, depth, bytesLeft);
      else if (this.form(field, [true, true, false])) {
        const length = this.lengths[depth] ?? 0;
        for (let at = 0; at < length && writer.length < bytesMax; at++)
          this.value(writer, field, depth + 1, bytesLeft / length / 2);
      }
    }
    return writer.finish();
  }

  /** Nests as deep as the lists go. There, it alternates between two cases, so that reads lie between writes. */
  private chosen(oneof: DescOneof, depth: number): DescField {
    const nesting = oneof.fields.find(({ message }) => message === this.type);
    if (nesting !== undefined && depth < this.lengths.length) return nesting;
    const others = oneof.fields.filter((field) => field !== nesting);
    const isFirstCase = nesting === undefined || this.serial % 2 === 0;
    return this.form(isFirstCase ? oneof : nesting, others);
  }

  private value(writer: ProtoWriter, field: DescField, depth: number, bytesMax: number): void {
    const { number, message, scalar, enum: values } = field;
    if (message !== undefined) writer.bytesFieldAlways(number, this.message(message, depth, bytesMax));
    else if (values !== undefined) writer.int64Field(number, this.form(field, values.values).number);
    else if (scalar === ScalarType.BOOL) writer.boolField(number, this.form(field, [false, false, true]));
    else if (scalar === ScalarType.BYTES || scalar === ScalarType.STRING)
      writer.bytesField(number, this.text(field, Math.max(0, Math.floor(bytesMax))));
    else if (scalar !== ScalarType.DOUBLE && this.form(field, [false, false, false, true]))
      writer.bigField(number, pick(this.random, extremes));
  }

  /** No text is a host name or a URL, because each has a space. */
  private text(field: DescField, bytesMax: number): Uint8Array {
    if (field.name === "range_end") {
      const isRange = this.form(field, [false, true, true]) && this.rangesLeft-- > 0;
      return utf8Bytes(isRange ? greedyKeys.rangeEnd : "");
    }
    const serial = this.serial++;
    if (field.name !== "key") return this.filled(greedyName + serial, this.form(field, [0, 0, bytesMax]));
    return this.form(field, [
      () => utf8Bytes(smallKey(serial % 40_000)),
      () => utf8Bytes(largeKey(serial % 64)),
      () => utf8Bytes(largeKey(serial % 64)),
      () => this.filled(`g/long/${serial % longKeys}`, bytesMax / 2),
    ])();
  }

  private filled(start: string, bytesMax: number): Uint8Array {
    const times = Math.max(0, Math.floor((bytesMax - start.length) / this.filler.length));
    return Buffer.concat([utf8Bytes(start), Buffer.alloc(times * this.filler.length, this.filler)]);
  }
}
