/** If these fail, a large import loses or confuses keys, or leaves secrets on the disk. */
import { existsSync, readdirSync, readFileSync, readlinkSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { seededRandom } from "../../../src/base/prng.js";
import { FileSpool } from "../../../src/cli/exchange/file-spool.js";
import { SortedPairs } from "../../../src/client/changes/sorted-pairs.js";
import { tempPathForSuite } from "../../support/vitest/fixtures.js";

const directory = tempPathForSuite("spool");

const secretOf = (key: string): Buffer => Buffer.alloc(32_000, `secret of ${key}`);

async function sorted(keys: readonly string[], spool: FileSpool): Promise<SortedPairs> {
  const pairs = new SortedPairs(spool, 1_000_000);
  for (const [at, key] of keys.entries())
    await pairs.add({ key, value: secretOf(key), lease: 0n, line: at + 1 });
  await pairs.flush();
  return pairs;
}

/** Linux shows a file without a name among those that the process has open. */
function openFiles(): readonly string[] {
  return readdirSync("/proc/self/fd")
    .map((fd) => `/proc/self/fd/${fd}`)
    .filter((path) => existsSync(path) && readlinkSync(path).startsWith(directory));
}

test("pairs that do not fit into memory come back in order, each key once, from a file that nobody can read", async () => {
  const random = seededRandom(1);
  const keys = Array.from({ length: 1_500 }, () => String.fromCharCode(random.below(256), random.below(8)));
  const spool = new FileSpool({ TMPDIR: directory });
  const read = await Array.fromAsync(await sorted(keys, spool), ({ key, value }) =>
    secretOf(key).equals(value) ? key : "wrong value",
  );
  expect(read).toEqual([...new Set(keys)].sort());
  expect(readdirSync(directory)).toEqual([]);
  if (process.platform === "linux")
    expect(openFiles().map((path) => readFileSync(path).includes("secret of"))).toEqual([false]);
  await spool[Symbol.asyncDispose]();
});

test("the span has the keys of all runs, because an import takes each key for new if the span is empty in the cluster", async () => {
  const keys = ["m", "a", "z", "n"].flatMap((start) =>
    Array.from({ length: 40 }, (_, at) => start + (10 + at)),
  );
  await using spool = new FileSpool({ TMPDIR: directory });
  expect((await sorted(keys, spool)).span).toEqual({ first: "a10", last: "z49" });
});

test("two values for a key are found in different runs, and both lines are named", async () => {
  const pairs = new SortedPairs(new FileSpool({ TMPDIR: directory }), 1);
  for (const [at, key] of ["b", "c", "a", "b"].entries())
    await pairs.add({ key, value: Buffer.of(at), lease: 0n, line: at + 1 });
  await expect(pairs.finder()("z")).rejects.toThrow("Line 4: line 1 has the same key");
});

test("small values count with the buffers that they keep in memory", async () => {
  const spool = new FileSpool({ TMPDIR: join(directory, "missing") });
  const partOf = (buffer: Uint8Array) => ({ key: "k", value: buffer.subarray(0, 1) });
  const shared = new Uint8Array(1e6);
  await spool.keep(Array.from({ length: 40 }, () => partOf(shared)));
  const separate = Array.from({ length: 40 }, () => partOf(new Uint8Array(1e6)));
  await expect(spool.keep(separate)).rejects.toThrow("Set TMPDIR");
});

test("only a large input needs a temporary directory", async () => {
  const spool = new FileSpool({ TMPDIR: join(directory, "missing") });
  const keys = Array.from({ length: 1_200 }, (_, at) => String(at));
  await sorted(keys.slice(0, 100), spool);
  await expect(sorted(keys, spool)).rejects.toThrow("no such file or directory. Set TMPDIR");
});
