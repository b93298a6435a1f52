/** If these fail, a file is not what its name says, a restore from it loses something, or an import stores another tool's base64. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync, gzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { gunzipIfCompressed, gzipParts } from "../../../src/cli/exchange/gzip.js";
import { readAll } from "../../../src/cli/standard-input.js";
import { tempPathForSuite } from "../../support/vitest/fixtures.js";
import { startQuorate } from "../one-quorate.js";
import { linesOf, numbered, Site } from "./site.js";

const directory = tempPathForSuite("formats");
const site = new Site(startQuorate);

test.each([
  ["keys.csv", "\ufeffkey,value,", false],
  ["keys.TSV", "\ufeffkey\tvalue\t", false],
  ["keys.csv.gz", "\ufeffkey,value,", false],
  ["keys.gz", '{"export"', false],
  ["keys.2027-01-04", '{"export"', false],
  ["keys.xlsx", '{"export"', true],
])("an export to %s begins with %j, and restores its prefix", async (name, start, hasNote) => {
  const path = join(directory, name);
  await site.client.kv.put(Buffer.from("app/\xff", "latin1"), Buffer.of(0, 0xfe));
  await site.client.kv.put("app/lock", "", { lease: (await site.client.leases.grant(600)).ID });
  const before = await site.quorate(["export", "app/"]);
  const { error } = await site.quorate(["export", "app/", "-o", path]);
  expect(error.includes("the format is JSON lines, not .")).toBe(hasNote);
  const file = readFileSync(path);
  expect(String(name.endsWith(".gz") ? gunzipSync(file) : file).slice(0, start.length)).toBe(start);

  await site.client.kv.delete("app/", { prefix: true });
  await site.fill({ "app/surplus": "1" });
  const restored = await site.quorate(["import", path, "--prefix=app/", "--delete", "--with-leased"]);
  expect(restored.exitCode).toBe(0);
  expect((await site.quorate(["export", "app/"])).out).toBe(before.out);
});

test.each(["old.csv", "old.gz"])("the JSON lines that 0.6.0 wrote to %s are read", async (name) => {
  writeFileSync(
    join(directory, name),
    `{"export":"begin","prefix":"app/"}\n${linesOf({ "app/a": "1" })}{"export":"end"}\n`,
  );
  await site.quorate(["import", join(directory, name)]);
  expect(await site.stored()).toEqual({ "app/a": "1" });
});

const zipped = gzipSync(linesOf({ a: "1" }));

test("gzip is recognized in a pipe that delivers single bytes, and files can follow each other", async () => {
  async function* bytes() {
    for (const byte of Buffer.concat([zipped, zipped])) yield Uint8Array.of(byte);
  }
  expect(String(await readAll(gunzipIfCompressed(bytes())))).toBe(linesOf({ a: "1" }).repeat(2));
});

test.each([
  ["with zeros before another one", Buffer.concat([zipped, Buffer.alloc(4), zipped])],
  ["without its end", zipped.subarray(0, -4)],
  ["with plain lines after it", Buffer.concat([zipped, Buffer.from(linesOf({ b: "2" }))])],
])("a gzip file %s is refused, and nothing is written", async (_what, file) => {
  writeFileSync(join(directory, "damaged"), file);
  const { error } = await site.quorate(["import", join(directory, "damaged")]);
  expect(error).toContain("is damaged or cut off");
  expect(await site.stored()).toEqual({});
});

test("an export that fails does not end as a complete gzip file", async () => {
  async function* failing() {
    yield Uint8Array.of(1);
    throw new Error("compacted");
  }
  await expect(readAll(gzipParts(failing()))).rejects.toThrow("compacted");
});

test("the keys and values of get -w json are refused before any write, and the named flag imports them", async () => {
  const pairs = numbered(300, "fast");
  await site.fill(pairs);
  const { out } = await site.quorate(["get", "app/", "--prefix", "-w", "json"]);
  await site.client.kv.delete("app/", { prefix: true });
  const { kvs } = JSON.parse(out) as { kvs: readonly { key: string; value: string }[] };
  const lines = linesOf(Object.fromEntries(kvs.map(({ key, value }) => [key, value])));
  expect((await site.import(out)).error).toContain('the field "header" is unknown');
  const { exitCode, error } = await site.import(lines);
  expect([exitCode, error]).toEqual([3, expect.stringContaining('could stand for "app/0000"')]);
  expect(await site.stored()).toEqual({});
  await site.import(lines, .../(--read-as) (\S+) if they are base64/.exec(error)!.slice(1));
  expect(await site.stored()).toEqual(pairs);
});

test.each([
  ["as they stand", "'+x7Q"],
  ["0.7.0 or earlier", "+x7Q"],
])("a table without a mark is refused, and the flag for %j stores %s", async (words, value) => {
  const table = "key,value\na,1\npassword,'+x7Q\n";
  const { error } = await site.import(table);
  expect(await site.stored()).toEqual({});
  await site.import(table, ...new RegExp(`(--read-as) (\\S+) if [^,]*${words}`).exec(error)!.slice(1));
  expect(await site.stored()).toEqual({ a: "1", password: value });
});

test("an edited export is refused until its last line is replaced as advised", async () => {
  await site.fill({ "app/a": "old", "app/b": "old" });
  const edited = (await site.quorate(["export", "app/"])).out.replace("old", "new");
  const { error } = await site.import(edited);
  const [, last] = /replace this line with (\S+)\. /.exec(error)!;
  expect((await site.import(edited.replace(/.*\n$/, last!), "--prefix=app/", "--delete")).exitCode).toBe(0);
  expect(await site.stored()).toEqual({ "app/a": "new", "app/b": "old" });
});
