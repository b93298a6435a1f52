/** If these fail, the page writes other keys than those of the file, because another program saved it. */
import { expect, test } from "vitest";
import {
  type ExchangedPair,
  fromLines,
  textOf,
  toLine,
  toRow,
} from "../../dashboard/src/keys/exchange-format.js";

const line = '{"key":"größe","value":"5 €"}\r\n';
const [key, value] = [Buffer.from("größe"), Buffer.from("5 €")];

test.each([
  ["UTF-8", Buffer.from(line)],
  ["UTF-8 with a mark", Buffer.from(`\ufeff${line}`)],
  ["UTF-16, as Windows writes it", Buffer.from(`\ufeff${line}`, "utf16le")],
  ["UTF-16 with the high byte first", Buffer.from(`\ufeff${line}`, "utf16le").swap16()],
])("a file in %s is read", (_encoding, file) => {
  const [pair] = fromLines(textOf(file));
  expect([Buffer.from(pair!.key), Buffer.from(pair!.value)]).toEqual([key, value]);
});

test("a file in another encoding is refused with the cause", () => {
  expect(() => textOf(Buffer.from('{"key":"größe","value":""}', "latin1"))).toThrow("not encoded as UTF-8");
});

const pairs: readonly ExchangedPair[] = [
  ["größe", "5 €"],
  ["a,b;c", 'two\nlines "quoted"\r\n'],
  ["=SUM(A1)", "'=no formula"],
  ["-1", "base64:text"],
  ["empty", ""],
  ["bytes", Buffer.from([0, 0xff])],
].map(([name, content]) => ({ key: Buffer.from(name!), value: Buffer.from(content!) }));
const asBytes = (list: readonly ExchangedPair[]) =>
  list.map((pair) => [Buffer.from(pair.key), Buffer.from(pair.value)]);

test("what the page has saved can be imported again, also as a table that Excel has saved", () => {
  expect(asBytes(fromLines(pairs.map(toLine).join("\n")))).toEqual(asBytes(pairs));
  const table = `\ufeff${["key,value", ...pairs.map(toRow)].join("\n")}\n`;
  expect(asBytes(fromLines(textOf(Buffer.from(table))))).toEqual(asBytes(pairs));
  const saved = fromLines('key;value\r\na;1\r\n"b;c";\r\n\r\n');
  expect(asBytes(saved)).toEqual([
    [Buffer.from("a"), Buffer.from("1")],
    [Buffer.from("b;c"), Buffer.from("")],
  ]);
});

test.each([
  ['[{"key":"a","value":"1"}]', "This is a JSON array. A file to import has one JSON object a line"],
  ["a=1", "This is neither JSON nor a table of keys. A file to import"],
  ['{"key":"a","value":"1"}\n{"key":', "Line 2: this is no complete JSON object"],
  ['{"key":"a","value":5}', 'Line 1: the value must be a text in quotation marks: "5", not 5'],
  ['{"key":"a"}', "Line 1: it has no value"],
  ['{"value":"a"}', "Line 1: it has no key"],
  ["key,value\na,b,c", "Line 2: it has 3 cells"],
  ["\nkey,value\n,\n,1", "Line 4: it has no key"],
  ["key,value,\na,b,c", "Line 2: it has 3 cells"],
  ['key,value\na,"b', "Line 2: a cell does not end"],
])("the file %j is refused with what is wrong, and what is wanted", (file, message) => {
  expect(() => fromLines(file)).toThrow(message);
});

test("byte-order marks and line ends in keys and values survive an export", () => {
  const pair = {
    key: new TextEncoder().encode("\ufeffk"),
    value: new TextEncoder().encode("\ufeffa\r\nb\rc\n"),
  };
  expect(fromLines(toLine(pair))).toEqual([pair]);
  expect(fromLines(`key,value\r\n${toRow(pair)}`)).toEqual([pair]);
});

test.each([
  "key,value\na,1\n   \n",
  'key,value\n,\na,1\n , ,\n"",""\n',
  "key, value\na,1\n",
  '\n "Key" ; "Value" \r\na;1\r\n',
  "key,value,\na,1,\n",
  "key\tvalue\t\t\na\t1\t\t\n\t\t\t\n",
])("the table %j has one pair", (file) => {
  expect(asBytes(fromLines(file))).toEqual([[Buffer.from("a"), Buffer.from("1")]]);
});

test("spaces in keys and values are kept, and a quoted key of spaces is a key", () => {
  const texts = asBytes(fromLines('key,value\n a , 1\n" ",""')).map((pair) => pair.map(String));
  expect(texts).toEqual([
    [" a ", " 1"],
    [" ", ""],
  ]);
});

test.each([
  ["key, value\ndb/port, 5432\n", "5432"],
  ["key     ; value\r\ndb/port ;  5432 \r\n", "5432"],
  ['"key", "value"\n"db/port", " 54, 32" \n', " 54, 32"],
  ["key, value\ndb/port, base64:NTQzMg==\n", "5432"],
  ["key, value\ndb/port, \n", ""],
])("spaces around the separator are layout in %j, because its header has them", (file, value) => {
  expect(asBytes(fromLines(file)).map((pair) => pair.map(String))).toEqual([["db/port", value]]);
});

test("an open quotation mark after such a space is refused", () => {
  expect(() => fromLines('key, value\na, "1\n')).toThrow("Line 2: a cell does not end");
});
