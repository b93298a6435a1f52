/**
 * Writes profiles in the format of pprof (github.com/google/pprof, proto/profile.proto), which `go tool pprof` and pages with flame graphs
 * read. Each text is in one table, and all else names it by its index there.
 */
import { gzipSync } from "node:zlib";
import { utf8Bytes } from "../../base/bytes.js";
import { ProtoWriter } from "../../base/protobuf/protowire.js";

export interface Frame {
  readonly functionName: string;
  readonly file: string;
  /** The line number, from 1; 0 if it is unknown. */
  readonly line: number;
}

export interface ProfileSample {
  /** The function that ran, then its callers. */
  readonly stack: readonly Frame[];
  /** One for each of `types`. */
  readonly values: readonly number[];
}

export interface Profile {
  /** Names and units: ["cpu", "nanoseconds"]. */
  readonly types: readonly (readonly [name: string, unit: string])[];
  readonly samples: readonly ProfileSample[];
  readonly takenMs: number;
  readonly durationMs: number;
}

export function encodeProfile({ types, samples, takenMs, durationMs }: Profile): Buffer {
  const texts = new IndexedTable<string>();
  texts.of("", "");
  const functions = new IndexedTable<Frame>();
  const locations = new IndexedTable<Frame>();
  const writer = new ProtoWriter(64 * 1024);
  const typeField = (field: number, [name, unit]: readonly [string, string]): void =>
    void writer.messageField(field, (inner) =>
      inner.int64Field(1, texts.of(name, name)).int64Field(2, texts.of(unit, unit)),
    );
  for (const type of types) typeField(1, type);
  for (const { stack, values } of samples)
    writer.messageField(2, (sample) => {
      sample.messageField(1, (ids) => {
        for (const frame of stack) ids.varint(1 + locations.of(`${keyOf(frame)} ${frame.line}`, frame));
      });
      sample.messageField(2, (packed) => {
        for (const value of values) packed.varint(Math.round(value));
      });
    });
  for (const [at, frame] of locations.items.entries())
    writer.messageField(4, (location) =>
      location
        .int64Field(1, at + 1)
        .messageField(4, (line) =>
          line.int64Field(1, 1 + functions.of(keyOf(frame), frame)).int64Field(2, frame.line),
        ),
    );
  for (const [at, { functionName, file }] of functions.items.entries())
    writer.messageField(5, (entry) => {
      const name = texts.of(functionName, functionName);
      entry
        .int64Field(1, at + 1)
        .int64Field(2, name)
        .int64Field(3, name)
        .int64Field(4, texts.of(file, file));
    });
  for (const text of texts.items) writer.bytesFieldAlways(6, utf8Bytes(text));
  writer.int64Field(9, Math.round(takenMs) * 1e6).int64Field(10, Math.round(durationMs * 1e6));
  return gzipSync(writer.finish());
}

const keyOf = ({ functionName, file }: Frame): string => `${file} ${functionName}`;

/** Gives each item an index in a table. */
class IndexedTable<Item> {
  readonly items: Item[] = [];
  private readonly indexes = new Map<string, number>();

  of(key: string, item: Item): number {
    const known = this.indexes.get(key);
    if (known !== undefined) return known;
    this.indexes.set(key, this.items.length);
    return this.items.push(item) - 1;
  }
}
