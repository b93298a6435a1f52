/** If these fail, a file is not what its name says, a restore from it loses something, or an import stores another tool's base64. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync, gzipSync } from "node:zlib";
import { afterAll, expect, test } from "vitest";
import { compressed, decompressed } from "../../../src/cli/exchange/gzip.js";
import { readAll } from "../../../src/cli/standard-input.js";
import { advised } from "../../support/manual/advice.js";
import { startQuorate } from "../one-quorate.js";
import { exportOf, linesOf, Site } from "./site.js";

const directory = mkdtempSync(join(tmpdir(), "quorate-formats-"));
afterAll(() => rmSync(directory, { recursive: true }));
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
  writeFileSync(join(directory, name), exportOf("app/", { "app/a": "1" }));
  await site.quorate(["import", join(directory, name)]);
  expect(await site.stored()).toEqual({ "app/a": "1" });
});

const zipped = gzipSync(linesOf({ a: "1" }));

test("gzip is recognized in a pipe that delivers single bytes, and files can follow each other", async () => {
  async function* bytes() {
    for (const byte of Buffer.concat([zipped, zipped])) yield Uint8Array.of(byte);
  }
  expect(String(await readAll(decompressed(bytes())))).toBe(linesOf({ a: "1" }).repeat(2));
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
  await expect(readAll(compressed(failing()))).rejects.toThrow("compacted");
});

test("the lines of get -w json are refused before any write, and the advice imports them", async () => {
  await site.fill({ "app/mode": "fast" });
  const [kv] = JSON.parse((await site.quorate(["get", "app/mode", "-w", "json"])).out).kvs;
  await site.client.kv.delete("app/mode");
  const line = JSON.stringify(kv);
  const refused = await site.import(`${linesOf({ first: "1" })}${line}`);
  expect(refused.error).toContain("keyBase64 and valueBase64 instead of key and value");
  expect(await site.stored()).toEqual({});
  await site.import(line.replace(/"(key|value)"/g, '"$1Base64"'));
  expect(await site.stored()).toEqual({ "app/mode": "fast" });
});

test("the whole output of get -w json is refused, and the advised export imports its keys", async () => {
  await site.fill({ "app/mode": "fast" });
  const refused = await site.import((await site.quorate(["get", "app/mode", "-w", "json"])).out);
  await advised(refused.error, "Use quorate export, which also works with etcd");
  const { out } = await site.quorate(["export", "app/"]);
  await site.client.kv.delete("app/mode");
  await site.import(out);
  expect(await site.stored()).toEqual({ "app/mode": "fast" });
});
