/**
 * If these fail, a call ignores `--namespace`, is not counted by a limit, or the audit log has no keys for it, or a value in the place of
 * a key.
 */
import type { DescField, DescMessage } from "@bufbuild/protobuf";
import { ScalarType } from "@bufbuild/protobuf";
import { describe, expect, test } from "vitest";
import { utf8Bytes, utf8Text } from "../../../src/base/bytes.js";
import { ProtoWriter } from "../../../src/base/protobuf/protowire.js";
import { type KeyFieldKind, keyFields } from "../../../src/extensions/proxy/key-fields.js";
import type { Member } from "../../../src/member/contract.js";
import { messagesOf } from "../../../src/net/api/json/messages.js";
import { everyMethod } from "../../net/api/every-method.js";

const methods = everyMethod({} as Member);

/** A way from a request or an answer to a message in it. No message comes twice. */
type Way = readonly DescField[];

function waysIn(type: DescMessage, above: Way = []): readonly (readonly [Way, DescMessage])[] {
  const isSeen = (message: DescMessage): boolean =>
    message === above[0]?.parent || above.some((field) => field.message === message);
  const below = type.fields.flatMap((field) =>
    field.message === undefined || isSeen(field.message) ? [] : waysIn(field.message, [...above, field]),
  );
  return [[above, type], ...below];
}

function bytesFields({ fields }: DescMessage): readonly DescField[] {
  return fields.filter(({ scalar }) => scalar === ScalarType.BYTES);
}

test("each field of bytes in the API has a place, and there are no others", () => {
  const types = methods.flatMap(({ path }) => {
    const { input, output } = messagesOf(path);
    return [...waysIn(input), ...waysIn(output)].map(([, type]) => type);
  });
  const inSchema = new Set(
    types.flatMap((type) => bytesFields(type).map(({ name }) => `${type.typeName} ${name}`)),
  );
  const inTable = Object.entries(keyFields).flatMap(([type, fields]) =>
    Object.keys(fields).map((name) => `${type} ${name}`),
  );
  expect(inTable.sort()).toEqual([...inSchema].sort());
});

/** Each field has its own name as value. */
function requestWith(way: Way, type: DescMessage): Uint8Array {
  const innermost = new ProtoWriter();
  for (const { name, number } of bytesFields(type)) innermost.bytesField(number, utf8Bytes(name));
  return way.reduceRight(
    (bytes, { number }) => new ProtoWriter().bytesFieldAlways(number, bytes).finish(),
    innermost.finish(),
  );
}

const requests = methods.flatMap((method) =>
  waysIn(messagesOf(method.path).input)
    .filter(([, type]) => keyFields[type.typeName] !== undefined)
    .map(
      ([way, type]) => [[method.path, ...way.map(({ name }) => name)].join(" "), method, way, type] as const,
    ),
);

describe("the row of a call names the keys of its requests, and nothing else", () => {
  test.each(requests)("%s", (_title, method, way, type) => {
    const request = method.decode(requestWith(way, type));
    const { read, changed } = method.keys?.(request) ?? { read: [], changed: [] };
    const spans = [...read, ...changed];
    const starts = spans.map(({ key }) => utf8Text(key));
    const ends = spans.map(({ rangeEnd }) => utf8Text(rangeEnd));
    const isNamed: Readonly<Record<KeyFieldKind, (name: string) => boolean>> = {
      key: (name) => starts.includes(name),
      "first key": (name) => starts.includes(name),
      end: (name) => ends.includes(name),
      prefix: (name) => starts.some((start) => start.startsWith(name)),
      "other key": () => false,
      "other prefix": () => false,
      "of the cluster": () => false,
      "no key": (name) => [...starts, ...ends].some((text) => text.includes(name)),
    };
    const kinds = Object.entries(keyFields[type.typeName]!);
    const named = kinds.filter(([name, kind]) => isNamed[kind](name)).map(([name]) => name);
    const keys = kinds.filter(([, kind]) => !/^other|^of the|^no key/.test(kind));
    expect(named).toEqual(keys.map(([name]) => name));
  });
});
