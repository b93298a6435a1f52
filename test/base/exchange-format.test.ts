/** If these fail, an import writes other keys than those of the file, because another program saved it, or because it is cut off. */
import { expect, test } from "vitest";
import { beginLine, type ExchangedPair, endLine, toLine } from "../../src/base/exchange/format.js";
import { ExchangeReader, readPairs } from "../../src/base/exchange/reader.js";
import { tableFormat, toRow } from "../../src/base/exchange/rows.js";

/** Reads the file at once, and byte by byte. */
function fromLines(text: string | Uint8Array): readonly ExchangedPair[] {
  const file = Buffer.from(text);
  const whole = readPairs(file);
  const reader = new ExchangeReader();
  expect([...[...file].flatMap((byte) => reader.read(Uint8Array.of(byte))), ...reader.end()]).toEqual(whole);
  return whole.map(({ line: _line, ...pair }) => pair);
}

const line = '{"key":"größe","value":"5 €"}\r\n';
const [key, value] = [Buffer.from("größe"), Buffer.from("5 €")];

test.each([
  ["UTF-8", Buffer.from(line)],
  ["UTF-8 with a mark", Buffer.from(`\ufeff${line}`)],
  ["UTF-16, as Windows writes it", Buffer.from(`\ufeff${line}`, "utf16le")],
  ["UTF-16 with the high byte first", Buffer.from(`\ufeff${line}`, "utf16le").swap16()],
])("a file in %s is read", (_encoding, file) => {
  const [pair] = fromLines(file);
  expect([Buffer.from(pair!.key), Buffer.from(pair!.value)]).toEqual([key, value]);
});

test("a file in another encoding is refused with the cause", () => {
  const latin1 = Buffer.from('\n{"key":"größe","value":""}', "latin1");
  expect(() => fromLines(latin1)).toThrow("Line 2: the file is not encoded as UTF-8");
  const withoutMark = Buffer.from('{"key":"a","value":""}', "utf16le");
  expect(() => fromLines(withoutMark)).toThrow("Line 1: the file is not encoded as UTF-8");
  const broken = Buffer.from('\ufeff{"key":"a","value":"\ud800"}', "utf16le");
  expect(() => fromLines(broken)).toThrow("not valid UTF-16");
});

const pairs: readonly ExchangedPair[] = [
  ["größe", "5 €"],
  ["a,b;c", 'two\nlines "quoted"\r\n'],
  ["=SUM(A1)", "'=no formula"],
  ["-1", "base64:text"],
  ["empty", ""],
  ["bytes", Buffer.from([0, 0xff])],
].map(([name, content]) => ({ key: Buffer.from(name!), value: Buffer.from(content!), lease: 0n }));
const asBytes = (list: readonly ExchangedPair[]) =>
  list.map((pair) => [Buffer.from(pair.key), Buffer.from(pair.value)]);

test("what the page has saved can be imported again, also as a table that Excel has saved", () => {
  expect(asBytes(fromLines(pairs.map(toLine).join("\n")))).toEqual(asBytes(pairs));
  const table = `\ufeff${["key,value", ...pairs.map(toRow)].join("\n")}\n`;
  expect(asBytes(fromLines(table))).toEqual(asBytes(pairs));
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
  ['{"key":"a","value":"1"}\nnull', "Line 2: this is no complete JSON object"],
  ['{"key":"a","value":"\\ud800"}', "Line 1: the value has half of a surrogate pair"],
  ['{"key":"a","valueBase64":"YQ!="}', "Line 1: valueBase64 is no base64"],
  ['{"key":"a","valueBase64":"YWJjZ"}', "Line 1: valueBase64 is no base64"],
  ['{"key":"a","keyBase64":"Yg==","value":""}', "Line 1: it has both key and keyBase64"],
  ['{"key":"a","value":"","lease":5}', "Line 1: the lease must be a hexadecimal ID"],
  ['{"key":"a","value":"1"}\n\n{"key":"a","value":"2"}', "Line 3: line 1 has the same key"],
  ['{"key":"a","value":"1"}\r{"key":"b","value":"2"}', "Line 1: this is no complete JSON object"],
  [" \r\n", "The input is empty"],
  ['key,value\n"a\nb",1\nc,"2"x', "Line 4: a cell does not end"],
  ["key,value\na,b,c", "Line 2: it has 3 cells"],
  ["key,value\na,1\nb;2", "Line 3: it has one cell"],
  ["\nkey,value\n,\n,1", "Line 4: it has no key"],
  ["key,value,\na,b,c", "Line 2: it has 3 cells"],
  ['key,value\na,"b', "Line 2: a cell does not end"],
])("the file %j is refused with what is wrong, and what is wanted", (file, message) => {
  expect(() => fromLines(file)).toThrow(message);
});

test("byte-order marks and line ends in keys and values survive an export", () => {
  const pair = {
    key: Buffer.from("\ufeffk"),
    value: Buffer.from("\ufeffa\r\nb\rc\n"),
    lease: 0n,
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

const begin = beginLine(Buffer.from("app/"));
const leased = { key: Buffer.from("app/l"), value: Buffer.from("\u009b\u2028"), lease: -2n };
const exported = [begin, ...[...pairs, leased].map(toLine), endLine].join("\n");

test("an export keeps leases, and has nothing that controls a terminal", () => {
  expect(fromLines(exported)).toEqual([...pairs, leased]);
  expect(toLine(leased)).toBe('{"key":"app/l","value":"\\u009b\\u2028","lease":"fffffffffffffffe"}');
});

test("an export that is cut off at any byte is refused", () => {
  const file = Buffer.from(exported);
  for (let length = 0; length < file.length; length++) {
    const reason = length > begin.length - 1 ? /^Line \d+: the export .* is cut off/ : /empty|^Line 1: /;
    expect(() => readPairs(file.subarray(0, length))).toThrow(reason);
  }
});

const pair = '{"key":"a","value":"1"}';

test.each([
  [[pair, endLine], "Line 2: an export ends here whose first line is missing"],
  [[begin, endLine, pair], "Line 3: this key follows the end of the export"],
  [[pair, begin, endLine], "Line 2: an export begins here"],
  [[begin, pair, begin, endLine], "Line 3: the export that begins in line 1 is cut off"],
])("the lines %j are refused", (lines, message) => {
  expect(() => fromLines(`${lines.join("\n")}\n`)).toThrow(message);
});

test("exports can follow each other, and repeat a pair", () => {
  const file = Buffer.from([begin, pair, endLine, beginLine(Buffer.of(0xff)), pair, endLine, ""].join("\n"));
  expect(readPairs(file)).toHaveLength(1);
  const reader = new ExchangeReader();
  reader.read(file);
  expect(reader.exported).toEqual([Buffer.from("app/"), Buffer.of(0xff)]);
});

const stored = '"key":"YQ==","create_revision":2,"mod_revision":2,"version":1';

test.each([
  [`{${stored},"value":"MQ=="}`, "Line 1: it has create_revision and mod_revision, like etcd's JSON output"],
  [`${pair}\n{${stored}}`, "Line 2: it has create_revision"],
  [`{${stored},"value":"MQ==","lease":7587900032001370117}`, "like etcd's"],
  ['{"key":"a","mod_revision":2,"value":"MQ=="}', "like etcd's"],
  ['{"key":"YQ==","mod_revision":2,"value":"1"}', "like etcd's"],
  [`{${stored},"value":"MQ=="}\n{"key":"b","value":"2"}`, "Line 1: it has create_revision"],
  ['{"keyBase64":"YQ==","mod_revision":"2","value":"MQ=="}', "like etcd's"],
  ['{"key":"YQ==","createRevision":"2","value":"MQ=="}', "like etcd's"],
  ["key,create_revision,value\nYQ==,2,MQ==", "Line 1: it has create_revision, like etcd's"],
  [`{"header":{},"kvs":[{${stored}}]}`, "a response of etcd"],
  [`{"Header":{},"Events":[{"kv":{${stored}}}]}`, "a response of etcd"],
  [`{"kv":{${stored}}}`, "a response of etcd"],
  ['{"result":{"events":[]}}', "a response of etcd"],
  ['{"key":"a","flags":0,"value":"MQ=="}', "use JSON lines with valueBase64 instead of value."],
  ['{"Key":"a","Flags":0,"Value":"MQ=="}', "it has Flags, like Consul's"],
  ['[\n\t{"key":"a","flags":0,"value":"MQ=="}\n]', "belongs in keyBase64 and valueBase64"],
  ['{\n  "header": {}\n}', "belongs in keyBase64 and valueBase64"],
  ["PK\x03\x04\x14\0", "a ZIP archive or a workbook"],
  [Buffer.from("28b52ffd00", "hex"), "compressed with zstd"],
  ["key,value\ra,1\r", "the lines end with CR alone"],
  ["key,value,valueBase64\na,,/w==", "a table has no columns for base64"],
  ["key,value,Value\na,1,2", "two columns named value"],
  ["sep=;\nkey,value\na,1", "Line 2: after sep=;"],
  ["key,note,value\na,1", "Line 2: it has 2 cells, and the header has 3"],
  ["key,value,note,owner\nhosts,a,b", "it has 3 cells, and the header has 4. Give it a cell for each column"],
  ["key,value,lease,export\nports,80,443", "Give it a cell for each column"],
  ["key,value,note\nhosts,a,b,", "it has 4 cells, and the header has 3. Give it a cell for each column"],
  ["key,value,,note\nhosts,a,b,", "its cell 3 should be empty"],
  ["key\t\tvalue\nlonger-key\t2\t", "its cell 2 should be empty"],
  ["key,value,lease,export\ncsv,a,,b", "its cell 4 should be empty"],
])("another program's file %j is refused with its cause", (file, message) => {
  expect(() => fromLines(file)).toThrow(message);
});

test.each([
  '{"keyBase64":"YQ==","create_revision":2,"valueBase64":"MQ=="}',
  '{"key":"a","value":"1","version":3,"flags":"beta","header":"x"}',
  '{"key":"a","flags":0,"valueBase64":"MQ=="}',
  'key,value,comment\na,1,"for the shop, mostly"',
  "key,value,comment\na,1",
  "key,value;\na,1",
  "\u00a0key,value\na,1",
  "key,value,note,,\r\na,1,x,,",
  ",,key,value\nx,0,a,1",
  "Value;Note;Key\n1;x;a",
  "\tkey\tvalue\tnote\n0\ta\t1\t",
  "\ufeffsep=;\r\nkey;value\r\na;1\r\n",
  "sep=\t\nkey\tvalue\na\t1",
  "sep=|\nkey|value\na|1",
])("%j has the key a with the value 1", (file) => {
  expect(fromLines(file)).toEqual([{ key: Buffer.from("a"), value: Buffer.from("1"), lease: 0n }]);
});

test.each([",", "\t"])(
  "an export as a table with %j loses nothing, and shows if it is cut off",
  (separator) => {
    const format = tableFormat(separator);
    const blank = { key: Buffer.from(" "), value: Buffer.alloc(0), lease: 0n };
    const binary = { key: Buffer.of(0, 0xff), value: Buffer.from("\ta\tb\r"), lease: 0n };
    const all = [...pairs, leased, blank, binary];
    const first = format.begin(Buffer.from("=a\n"));
    const file = Buffer.from([first, ...all.map(format.pair), format.end].join("\n"));
    expect(fromLines(file)).toEqual(all);
    const reader = new ExchangeReader();
    reader.read(file);
    reader.end();
    expect(reader.exported).toEqual([Buffer.from("=a\n")]);
    for (let length = Buffer.byteLength(first); length < file.length; length++)
      expect(() => readPairs(file.subarray(0, length))).toThrow("begins in line 2 is cut off");
  },
);

test("a file without line ends does not fill the memory", () => {
  const reader = new ExchangeReader();
  const part = Buffer.alloc(1024 * 1024, "x");
  expect(() => {
    for (let parts = 0; parts < 100; parts++) reader.read(part);
  }).toThrow("Line 1: it does not end");
});
