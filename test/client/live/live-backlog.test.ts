/** Loops over a live copy when very many changes come at once, and when they come before the first loop. */
import { beforeEach, expect, test } from "vitest";
import { connect, type LiveCopy } from "../../../src/client/index.js";
import { startServer } from "../../../src/embedded/testing.js";
import { forAllTests } from "../../support/vitest/fixtures.js";
import { startProxy } from "../breaking-proxy.js";

const mebibyte = "v".repeat(2 ** 20);

const server = forAllTests(startServer, "stop");
const client = forAllTests(() => server.client());
const proxy = forAllTests(() => startProxy(server.endpoint.replace("http://", "")), "stop");
beforeEach(() => server.reset());

/** The names that a loop yields until `last` changes. */
async function namesUntil(copy: LiveCopy<unknown>, last: string): Promise<readonly string[]> {
  const names: string[] = [];
  for await (const { key } of copy) {
    names.push(key);
    if (key === last) break;
  }
  return names;
}

test.each([
  ["one by one", false],
  ["as one difference, because they were compacted", true],
])("a loop that does nothing slow gets 20 MiB of changes after an outage, %s", async (_how, isCompacted) => {
  await using cut = connect({ endpoints: [proxy.endpoint] });
  await using copy = await cut.live("b/", { decode: (text) => text.length });
  const seen = namesUntil(copy, "end");
  proxy.pause();
  const names = Array.from({ length: 20 }, (_, at) => String(at).padStart(2, "0"));
  for (const name of names) await client.kv.put(`b/${name}`, mebibyte);
  if (isCompacted) await client.kv.compact((await client.kv.get("b/00")).header!.revision);
  proxy.resume();
  await expect.poll(() => copy.size).toBe(names.length);
  await client.kv.put("b/end", "");
  expect(await seen).toEqual([...names, "end"]);
});

test("more changes than a copy keeps before its first loop come as one for each key, and none is missing", async () => {
  await client.kv.put("e/changed", "old");
  await client.kv.put("e/gone", "old");
  await using copy = await client.live("e/", { decode: (text) => text.slice(0, 5) });
  await client.kv.put("e/first", "1");
  await client.kv.put("e/passing", mebibyte);
  await client.kv.delete("e/passing");
  await client.kv.put("e/changed", mebibyte);
  await client.kv.delete("e/gone");
  await client.kv.put("e/changed", "new");
  await copy.fresh();
  const changes: unknown[] = [];
  const following = (async () => {
    for await (const { key, oldValue, newValue } of copy) {
      changes.push([key, oldValue, newValue]);
      if (key === "end") return;
    }
  })();
  await client.kv.put("e/end", "");
  await following;
  expect(changes).toEqual([
    ["first", undefined, "1"],
    ["gone", "old", undefined],
    ["changed", "old", "new"],
    ["end", undefined, ""],
  ]);
});
