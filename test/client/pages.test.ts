/** A prefix that is read in pages. A failure means that a program would miss keys, get some twice, or see a state that never existed. */
import { expect, test } from "vitest";
import { GrpcCode, type PagesOptions, put } from "../../src/client/index.js";
import { startServer } from "../../src/embedded/testing.js";
import { forAllTests } from "../support/vitest/fixtures.js";

const server = forAllTests(startServer, "stop");
const client = forAllTests(() => server.client());

const twoKeys = { firstPageKeys: 2, pageKeysMax: 2 };

/** Returns the revision. */
async function write(keys: readonly string[], value = "1"): Promise<bigint> {
  const txn = client.txn().then(...keys.map((key) => put(key, value)));
  return (await txn.commit()).header!.revision;
}

/** Each page as "key=value key=value". `between` runs after the first one. */
async function read(prefix: string, options: PagesOptions, between?: () => Promise<unknown>) {
  const pages: string[] = [];
  for await (const { kvs } of client.kv.pages(prefix, options)) {
    pages.push(kvs.map(({ key, value }) => `${String(key).slice(prefix.length)}=${value}`).join(" "));
    if (pages.length === 1) await between?.();
  }
  return pages;
}

test("each key of the prefix comes once and in order, also the one right after the end of a page", async () => {
  await write(["all", "all/a", "all/b", "all/b\0", "all/c", "all/d", "all0"]);
  expect(await read("all/", twoKeys)).toEqual(["a=1 b=1", "b\0=1 c=1", "d=1"]);
  expect(await read("all/", { keysOnly: true })).toEqual(["a= b= b\0= c= d="]);
});

test("a prefix without keys has one page, and the empty prefix has all keys", async () => {
  await write(["some"]);
  expect(await read("none/", {})).toEqual([""]);
  const { kvs } = await client.kv.get("", { prefix: true });
  expect((await read("", { pageKeysMax: 1 })).length).toBe(kvs.length);
});

test("all pages have one revision, which the caller may name", async () => {
  const revision = await write(["same/a", "same/b", "same/c"]);
  const change = () => write(["same/c", "same/d"], "2");
  expect(await read("same/", { ...twoKeys, revision: 0 }, change)).toEqual(["a=1 b=1", "c=1"]);
  expect(await read("same/", { ...twoKeys, revision })).toEqual(["a=1 b=1", "c=1"]);
});

test("a compaction ends the loop, unless each page may have the newest state", async () => {
  await write(["old/a", "old/b", "old/c"]);
  const compact = (value: string) => async () => client.kv.compact(await write(["old/c"], value));
  await expect(read("old/", twoKeys, compact("2"))).rejects.toMatchObject({ code: GrpcCode.OutOfRange });
  expect(await read("old/", { ...twoKeys, sameRevision: false }, compact("3"))).toEqual(["a=1 b=1", "c=3"]);
});

test("later pages have as many keys as fit, and at least one", async () => {
  // Each pair has 10 bytes.
  await write(["size/a", "size/b", "size/c", "size/d", "size/e"], "1234");
  const keys = async (pageBytes: number) =>
    (await read("size/", { firstPageKeys: 1, pageBytes })).map((page) => page.split(" ").length);
  expect(await keys(30)).toEqual([1, 3, 1]);
  expect(await keys(1)).toEqual([1, 1, 1, 1, 1]);
});

test("a signal ends the loop", async () => {
  await write(["stop/a", "stop/b", "stop/c"]);
  const stop = new AbortController();
  const reading = read("stop/", { ...twoKeys, signal: stop.signal }, async () => stop.abort());
  await expect(reading).rejects.toMatchObject({ code: GrpcCode.Canceled });
});

test.each([{ firstPageKeys: 0 }, { pageKeysMax: -1 }, { pageBytes: Number.NaN }])(
  "%o is refused, because a server would send all keys at once",
  async (options) => {
    await expect(read("all/", options)).rejects.toMatchObject({ code: GrpcCode.InvalidArgument });
  },
);
