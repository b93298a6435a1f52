/** If these fail, an import decodes what was meant as text, stores as text what was encoded, or misreads the export of an earlier release. */
import { expect, test } from "vitest";
import { jsonFormat, type Reading } from "../../src/base/exchange/format.js";
import { readPairs } from "../../src/base/exchange/reader.js";
import { escapeCell } from "../../src/base/exchange/readings.js";
import { tableFormat } from "../../src/base/exchange/rows.js";
import { exportedFile } from "../support/exported-file.js";

/** The values as latin1. */
function read(file: string | Buffer, reading?: Reading): Record<string, string> {
  const pairs = readPairs(Buffer.from(file), reading);
  return Object.fromEntries(
    pairs.map(({ key, value }) => [Buffer.from(key), Buffer.from(value).toString("latin1")]),
  );
}

const offering = (...choices: readonly Reading[]) => expect.objectContaining({ choices });
const pairOf = (key: string, value: string, lease = 0n) => ({
  key: Buffer.from(key),
  value: Buffer.from(value),
  lease,
});

test.each(['{"key":"YS9i","value":"MQ=="}\n{"key":"YS9j","value":""}', "key,value\nYS9i,MQ==\nYS9j,\n"])(
  "%j, in which everything reads as base64, needs a reading",
  (file) => {
    expect(() => read(file)).toThrow('the key "YS9i" could stand for "a/b"');
    expect(() => read(file)).toThrow(offering("text", "base64"));
    expect(read(file, "text")).toEqual({ YS9i: "MQ==", YS9j: "" });
    expect(read(file, "base64")).toEqual({ "a/b": "1", "a/c": "" });
  },
);

test.each([
  "key,value\ntest,true\nmode,on",
  "key,value\nmode,on\ntest,true",
  "key,value\ntest,true\nname,a bc",
  '{"key":"test","valueBase64":"dHJ1ZQ=="}',
  '{"export":"begin","prefix":""}\n{"key":"test","value":"true"}\n{"export":"end"}',
  "key,value,lease,export\n,,,begin\ntest,true,,\n,,,end",
])("%j is not ambiguous", (file) => {
  expect(read(file).test).toBe("true");
});

test("base64 is no reading for other text, or for an export", async () => {
  expect(() => read("key,value\nYQ==,a-b", "base64")).toThrow("Line 2: the value is no base64");
  const file = await exportedFile(jsonFormat, "", [pairOf("test", "true")]);
  expect(() => read(file, "base64")).toThrow("Line 1: an export begins here");
});

test.each([
  ["base64:/w==", "\xff", "\xff"],
  ["'+x7Q", "+x7Q", "+x7Q"],
  ["'007", "007", "'007"],
  ["''a", "'a", "''a"],
])("the cell %s of a table without a mark needs a reading", (cell, today, earlier) => {
  const file = `key,value\na,1\nb,${cell}`;
  expect(() => read(file)).toThrow(offering("text", "escaped", "escaped-0.7"));
  expect(() => read(`key,value\n${cell},1`)).toThrow("Line 2: the key begins with");
  const values = (["text", "escaped", "escaped-0.7"] as const).map((reading) => read(file, reading).b);
  expect(values).toEqual([cell, today, earlier]);
  for (const reading of [undefined, "escaped"] as const)
    expect(read(JSON.stringify({ key: "b", value: cell }), reading).b).toBe(cell);
});

test.each(["'quoted'", "'s-Hertogenbosch", "'", "=1+1", "007", "base64:$SECRET"])(
  "the cell %s, which no export has escaped, is text as it stands",
  (cell) => {
    expect(read(`key,value\na,${cell}`).a).toBe(cell);
  },
);

test("what a spreadsheet would run or convert gets an apostrophe, and other text does not", () => {
  const changed = [
    "=A1",
    "-5",
    "007",
    "1.10",
    "1e5",
    "123456789012",
    "true",
    "2027-01-05T10:00:00",
    "Jan 5",
    "3 pm",
    "5%",
    "$5",
    " 5",
  ];
  expect(changed.map((text) => escapeCell(Buffer.from(text)))).toEqual(changed.map((text) => `'${text}`));
  const kept = ["", "0", "8080", "30s", "app/1", "may", "[1,2]", "http://10.0.0.1:2379"];
  expect(kept.map((text) => escapeCell(Buffer.from(text)))).toEqual(kept);
});

test("an exported table keeps its bytes and leases when it is saved with other separators and line ends", async () => {
  const pairs = [pairOf("a", "1\n2", 0x12e3n), pairOf("b", "1\r\n2"), pairOf("c", "true")];
  const file = String(await exportedFile(tableFormat(","), "", pairs));
  expect(file).toContain(`"'12e3"`);
  const saved = `${file.replaceAll(",", ";").replace(/"([^"\n]*)"(?=[;\n])/g, "$1")};;;\n`.replaceAll(
    "\n",
    "\r\n",
  );
  for (const reading of [undefined, "text"] as const)
    expect(readPairs(Buffer.from(saved), reading)).toMatchObject(pairs);
  const edited = saved.replace("'true", "'false");
  expect(() => read(edited)).toThrow('leave only "end"');
  expect(read(edited.replace(/crc32c:\w+/, "")).c).toBe("false");
});

const storedKeys = {
  "app/bytes": "\xff\0",
  "app/formula": "=1+1",
  "app/größe": "true",
  "app/lines": 'a\r\nb\n"c"',
  "app/lock": "1",
  "app/marked": "base64:text",
  "app/quoted": "'=a",
  "app/sql": "'007",
  "app/zip": "007",
};

test.each([
  [
    "18badcc3",
    "JSON lines",
    '{"export":"begin","prefix":"app/"}\n{"key":"app/bytes","valueBase64":"/wA="}\n{"key":"app/formula","value":"=1+1"}\n{"key":"app/größe","value":"true"}\n{"key":"app/lines","value":"a\\r\\nb\\n\\"c\\""}\n{"key":"app/lock","value":"1","lease":"1781d2dd0bfac867"}\n{"key":"app/marked","value":"base64:text"}\n{"key":"app/quoted","value":"\'=a"}\n{"key":"app/sql","value":"\'007"}\n{"key":"app/zip","value":"007"}\n{"export":"end"}\n',
  ],
  [
    "18badcc3",
    "CSV",
    '\ufeffkey,value,lease,export\n"","app/","","begin"\n"app/bytes","base64:/wA=","",""\n"app/formula","\'=1+1","",""\n"app/größe","true","",""\n"app/lines","a\r\nb\n""c""","",""\n"app/lock","1","1781d2dd0bfac867",""\n"app/marked","base64:YmFzZTY0OnRleHQ=","",""\n"app/quoted","\'\'=a","",""\n"app/sql","\'007","",""\n"app/zip","007","",""\n"","","","end"\n',
  ],
  [
    "18badcc3",
    "TSV",
    '\ufeffkey\tvalue\tlease\texport\n\tapp/\t\tbegin\napp/bytes\tbase64:/wA=\t\t\napp/formula\t\'=1+1\t\t\napp/größe\ttrue\t\t\napp/lines\t"a\r\nb\n""c"""\t\t\napp/lock\t1\t1781d2dd0bfac867\t\napp/marked\tbase64:YmFzZTY0OnRleHQ=\t\t\napp/quoted\t\'\'=a\t\t\napp/sql\t\'007\t\t\napp/zip\t007\t\t\n\t\t\tend\n',
  ],
  [
    "699cd941",
    "JSON lines",
    '{"export":"begin","prefix":"app/"}\n{"key":"app/bytes","valueBase64":"/wA="}\n{"key":"app/formula","value":"=1+1"}\n{"key":"app/größe","value":"true"}\n{"key":"app/lines","value":"a\\r\\nb\\n\\"c\\""}\n{"key":"app/lock","value":"1","lease":"1781d2dd0bfac867"}\n{"key":"app/marked","value":"base64:text"}\n{"key":"app/quoted","value":"\'=a"}\n{"key":"app/sql","value":"\'007"}\n{"key":"app/zip","value":"007"}\n{"export":"end","checksum":"crc32c:741f95bf"}\n',
  ],
  [
    "699cd941",
    "CSV",
    '\ufeffkey,value,lease,export\n"","app/","","begin-2"\n"app/bytes","base64:/wA=","",""\n"app/formula","\'=1+1","",""\n"app/größe","\'true","",""\n"app/lines","base64:YQ0KYgoiYyI=","",""\n"app/lock","1","1781d2dd0bfac867",""\n"app/marked","\'base64:text","",""\n"app/quoted","\'\'=a","",""\n"app/sql","\'\'007","",""\n"app/zip","\'007","",""\n"","","","end crc32c:741f95bf"\n',
  ],
  [
    "699cd941",
    "TSV",
    "\ufeffkey\tvalue\tlease\texport\n\tapp/\t\tbegin-2\napp/bytes\tbase64:/wA=\t\t\napp/formula\t'=1+1\t\t\napp/größe\t'true\t\t\napp/lines\tbase64:YQ0KYgoiYyI=\t\t\napp/lock\t1\t1781d2dd0bfac867\t\napp/marked\t'base64:text\t\t\napp/quoted\t''=a\t\t\napp/sql\t''007\t\t\napp/zip\t'007\t\t\n\t\t\tend crc32c:741f95bf\n",
  ],
])("the export that %s wrote as %s opens whole", (_commit, _format, file) => {
  expect(read(file)).toEqual(storedKeys);
  expect(readPairs(Buffer.from(file)).flatMap(({ lease }) => lease || [])).toEqual([0x1781d2dd0bfac867n]);
});

test("the checksum of an export never changes, because stored files have it", async () => {
  const file = await exportedFile(jsonFormat, "app/", [
    pairOf("app/config", "fast"),
    { ...pairOf("app/lock", "", 0x694d7b2c1f0e3a05n), value: Buffer.of(0xff) },
  ]);
  expect(String(file)).toContain('{"export":"end","checksum":"crc32c:73c39823"}');
});
