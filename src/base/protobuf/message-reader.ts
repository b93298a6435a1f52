/**
 * Reads protobuf messages after a list of their fields. As protobuf demands, unknown fields and fields with an unexpected wire type are
 * skipped, and if a field occurs several times, its last value wins. Byte fields share memory with the input. All readers throw
 * ProtoError for malformed bytes.
 *
 * Example: `messageReader<Point>({ x: field.int64(1), y: field.int64(2) })` reads a Point.
 */
import { emptyBytes } from "../bytes.js";
import { type ProtoReader, wireBytes } from "./protowire.js";

type ReadMessage<Message> = (reader: ProtoReader) => Message;

export interface Field<Value> {
  /** Its value in a message without it. */
  readonly absent: Value;
  /** The readers by tag: field number × 8 + wire type. They get the value so far. */
  readonly readers: Readonly<Record<number, (reader: ProtoReader, before: Value) => Value>>;
}

function fieldOf<Value>(tag: number, absent: Value, read: ReadMessage<Value>): Field<Value> {
  return { absent, readers: { [tag]: read } };
}

/** Kinds of fields, by field number. See ProtoReader for the numbers. */
export const field = {
  int64: (number: number) => fieldOf(number * 8, 0, (reader) => reader.int64()),
  uint32: (number: number) => fieldOf(number * 8, 0, (reader) => reader.uint32()),
  bool: (number: number) => fieldOf(number * 8, false, (reader) => reader.bool()),
  int64Big: (number: number) => fieldOf(number * 8, 0n, (reader) => reader.int64Big()),
  uint64Big: (number: number) => fieldOf(number * 8, 0n, (reader) => reader.uint64Big()),
  bytes: (number: number) => fieldOf(number * 8 + wireBytes, emptyBytes, (reader) => reader.slice()),
  message: <Message>(number: number, absent: Message, read: ReadMessage<Message>) =>
    fieldOf(number * 8 + wireBytes, absent, (reader) => read(reader.message())),
  list: <Item>(number: number, read: ReadMessage<Item>): Field<readonly Item[]> => ({
    absent: [],
    readers: { [number * 8 + wireBytes]: (reader, before) => withItem(before, read(reader.message())) },
  }),
};

/** The list of `absent` is shared, so the first item begins a new one. */
export function withItem<Item>(before: readonly Item[], item: Item): readonly Item[] {
  if (before.length === 0) return [item];
  (before as Item[]).push(item);
  return before;
}

export function messageReader<Message extends object>(
  fields: {
    readonly [Name in keyof Message]-?: Field<Message[Name]>;
  },
): ReadMessage<Message> {
  const absent: Record<string, unknown> = {};
  const byTag = new Map<number, { name: string; read: (reader: ProtoReader, before: unknown) => unknown }>();
  for (const [name, { absent: value, readers }] of Object.entries(fields as Record<string, Field<unknown>>)) {
    absent[name] = value;
    for (const [tag, read] of Object.entries(readers)) byTag.set(Number(tag), { name, read });
  }
  return (reader) => {
    const message = { ...absent };
    while (reader.more) {
      const tag = reader.tag();
      const found = byTag.get(tag);
      if (found === undefined) reader.skip(tag);
      else message[found.name] = found.read(reader, message[found.name]);
    }
    return message as Message;
  };
}
