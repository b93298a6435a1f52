/** What people type at two sites. If this fails, two clusters accept writes and nobody knows, or writes vanish without a trace. */
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { GrpcCode } from "../../../src/base/grpc-code.js";
import type { QuorateClient } from "../../../src/client/index.js";
import { longTest } from "../../support/vitest/long-test.js";
import { server, splitBrain, type TwoSites, typed } from "./sites.js";

/** A cluster with one key, and a standby that has it. */
async function twoSites(): Promise<TwoSites> {
  const first = await server();
  await first.client().kv.put("both", "1");
  const standby = await server({ standbyOf: [first.endpoint] });
  await expect.poll(() => valueAt(standby.client(), "both")).toBe("1");
  return { first, standby };
}

async function valueAt(client: QuorateClient, key: string): Promise<string | undefined> {
  const { kvs } = await client.kv.get(key, { serializable: true });
  return kvs[0] && Buffer.from(kvs[0].value).toString();
}

test("the primary that a split brain has stopped says how to continue, and saves the writes that only it has", async () => {
  const { a, b } = await splitBrain();
  for (const value of ["1", "2"]) await a.local.kv.put("lost", value);
  await b.local.kv.put("kept", "1");
  for (const { link } of [a, b]) link.resume();
  await expect.poll(() => typed(a, "why")).toContain(`quorate standby follow ${b.url}`);

  expect(await typed(a, "standby", "follow", b.url)).toContain("Follows");
  await expect.poll(() => valueAt(a.local, "kept")).toBe("1");
  expect(await valueAt(a.local, "lost")).toBeUndefined();
  const { givenUp } = await a.local.standby.status();
  const lines = readFileSync(givenUp!.file, "utf8").trim().split("\n");
  expect(lines.map((line) => JSON.parse(line))).toMatchObject([
    { writtenAfter: expect.any(String) },
    { type: "put", key: "lost", value: "1" },
    { type: "put", key: "lost", value: "2" },
  ]);
  expect(await typed(a, "why")).toContain(givenUp!.file);
  await expect.poll(() => typed(b, "why")).toContain("Nothing is wrong");
});

test("a promotion that is typed twice ends in one state, and says so", async () => {
  const { first, standby } = await twoSites();
  expect(await typed(standby, "standby", "promote", "--after-last-write")).toContain("promoted");
  const { header } = await standby.client().kv.put("a", "1");
  expect(await typed(standby, "standby", "promote", "--after-last-write")).toContain("was promoted before");
  expect((await standby.client().kv.put("a", "2")).header!.revision).toBe(header!.revision + 1n);
  expect(await typed(first, "standby", "promote")).toContain("follows no other one");
});

longTest(
  "nobody misses a copy that was promoted for practice, and nobody takes it for another primary",
  async () => {
    const { first, standby } = await twoSites();
    expect(await typed(standby, "standby", "promote", "--practice")).toContain("promoted");
    await standby.client().kv.put("only here", "1");
    const own = standby.client().standby;
    expect(await own.status()).toMatchObject({ role: "active", histories: [] });
    await standby.stop();
    await first.client().kv.put("a", "1");
    // Longer than a standby may be away without a word.
    const untilMs = performance.now() + 3_500;
    await expect.poll(() => performance.now() > untilMs).toBe(true);
    expect(await typed(first, "why")).toContain("Nothing is wrong");
  },
);

test("whoever must not lose a write waits until the standby has it", async () => {
  const { first, standby } = await twoSites();
  const { header } = await first.client().kv.put("precious", "1");
  expect(await typed(first, "standby", "wait")).toContain(String(header!.revision));
  expect(await valueAt(standby.client(), "precious")).toBe("1");
  expect(await typed(first, "standby", "wait", "999")).toContain("in the future");
  await standby.stop();
  await first.client().kv.put("precious", "2");
  expect(await typed(first, "standby", "wait", "--command-timeout=300ms")).toContain("Error");
});

test("two sites that were both started as a standby of the other say how to continue", async () => {
  const first = await server({ standbyOf: ["http://127.0.0.1:1"] });
  const second = await server({ standbyOf: [first.endpoint] });
  await expect
    .poll(async () => (await second.client().standby.status()).problem)
    .toContain("start one of both without --standby-of");
});

test("`standby follow` names a URL that is malformed", async () => {
  const member = await server();
  const begun = member.client().standby.begin(["http://127.0.0.1:port"]);
  await expect(begun).rejects.toMatchObject({ code: GrpcCode.FailedPrecondition });
  await expect(begun).rejects.toThrow('endpoint "http://127.0.0.1:port"');
});
