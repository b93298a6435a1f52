/** Random messages of any type of the schema, and encodings of them that are valid but that etcd would not write. */
import { type DescField, type DescMessage, ScalarType } from "@bufbuild/protobuf";
import { BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import { concatBytes, emptyBytes } from "../../../src/base/bytes.js";
import type { Random } from "../../../src/base/prng.js";

export interface Encodings {
  readonly canonical: Uint8Array;
  /** The same message with explicit defaults, replaced and unknown fields, another order, and padded varints. */
  readonly unusual: Uint8Array;
}

const numbers = [0n, 0n, 1n, 2n, 127n, 128n, 300n, 2n ** 31n - 1n, -1n];
const longNumbers = [...numbers, 2n ** 53n + 1n, 2n ** 63n - 1n, -(2n ** 63n)];
const depthMax = 6;

export class RandomEncodings {
  /** `rarity`: one in so many opportunities for an unusual encoding is taken. */
  constructor(
    private readonly random: Random,
    private readonly rarity: number,
  ) {}

  message(type: DescMessage, depth = 0): Encodings {
    const canonical: Uint8Array[] = [];
    /** The order within a group matters: the items of a list, or a field after those that it replaces. */
    const groups: Uint8Array[][] = [];
    const chosen = type.oneofs.map(({ fields }) => this.pick([...fields, undefined]));
    for (const field of [...type.fields].sort((left, right) => left.number - right.number)) {
      if (field.oneof !== undefined && !chosen.includes(field)) continue;
      const isSingular = field.fieldKind !== "list";
      const isOptional = field.oneof === undefined && field.message !== undefined;
      const count = !isSingular || isOptional ? this.count(isSingular ? 2 : 3, depth) : 1;
      const group: Uint8Array[] = [];
      const isReplacing = isSingular && !isOptional && this.isUnusual();
      if (isReplacing) group.push(this.field(this.pick(field.oneof?.fields ?? [field]), depthMax).unusual);
      for (let at = 0; at < count; at++) {
        const value = this.field(field, depth);
        canonical.push(value.canonical);
        if (value.canonical.length > 0 || isReplacing || this.isUnusual()) group.push(value.unusual);
      }
      groups.splice(this.isUnusual() ? this.random.below(groups.length + 1) : groups.length, 0, group);
    }
    if (this.isUnusual()) groups.splice(this.random.below(groups.length + 1), 0, [this.skipped(type)]);
    return { canonical: concatBytes(canonical), unusual: concatBytes(groups.flat()) };
  }

  private count(bound: number, depth: number): number {
    return depth < depthMax ? this.random.below(bound) : 0;
  }

  private field(field: DescField, depth: number): Encodings {
    const isImplicit = field.fieldKind !== "list" && field.oneof === undefined && field.message === undefined;
    const isText = field.scalar === ScalarType.STRING || field.scalar === ScalarType.BYTES;
    if (field.message === undefined && !isText) {
      const isBool = field.scalar === ScalarType.BOOL;
      const value = this.pick(isBool ? [0n, 1n] : field.enum === undefined ? longNumbers : numbers);
      const tag = BigInt(field.number * 8);
      const sent = isBool && this.isUnusual() ? value * 300n : value;
      return {
        canonical: isImplicit && value === 0n ? emptyBytes : concatBytes([varint(tag), varint(value)]),
        unusual: concatBytes([this.padded(tag), this.padded(sent)]),
      };
    }
    const text = Buffer.alloc(this.pick([0, 0, 4, 128]), "abcd");
    const { canonical, unusual } =
      field.message === undefined
        ? { canonical: text, unusual: text }
        : this.message(field.message, depth + 1);
    const tag = BigInt(field.number * 8 + WireType.LengthDelimited);
    const parts = [varint(tag), varint(BigInt(canonical.length)), canonical];
    return {
      canonical: isImplicit && text.length === 0 ? emptyBytes : concatBytes(parts),
      unusual: concatBytes([this.padded(tag), this.padded(BigInt(unusual.length)), unusual]),
    };
  }

  /** An unknown field, or a known one with the wrong wire type. */
  private skipped({ fields }: DescMessage): Uint8Array {
    const number = this.pick([77, ...fields.map((field) => field.number)]);
    const writer = new BinaryWriter();
    return this.pick([
      () => writer.tag(number, WireType.Bit32).fixed32(7),
      () => writer.tag(78, WireType.Varint).uint32(7),
      () => writer.tag(79, WireType.LengthDelimited).string("unknown"),
    ])().finish();
  }

  private padded(value: bigint): Uint8Array {
    const bytes = varint(value);
    if (bytes.length > 4 || !this.isUnusual()) return bytes;
    return Uint8Array.of(...bytes.map((byte) => byte | 0x80), 0);
  }

  private isUnusual(): boolean {
    return this.random.below(this.rarity) === 0;
  }

  private pick<Item>(items: readonly Item[]): Item {
    return items[this.random.below(items.length)]!;
  }
}

function varint(value: bigint): Uint8Array {
  return new BinaryWriter().uint64(BigInt.asUintN(64, value)).finish();
}
