/** Members with the state auto inside a program. */
import { readdir, rename, rm } from "node:fs/promises";
import { expect, test } from "vitest";
import { planEmbedded } from "../support/embedded-plan.js";

test("a stop ends the wait, and leaves nothing on disk", async () => {
  const { reason, path } = await planEmbedded(3);
  expect(await reason()).toContain("no answer from m1");
  expect(await readdir(path("m0"))).toEqual([]);
});

test("the cluster id survives a restart, and is another after a wipe", async () => {
  const { create, path } = await planEmbedded(1);
  const clusterId = async (): Promise<bigint> => {
    await using server = await create(0).start();
    await using client = server.client();
    return (await client.kv.put("key", "value")).header!.clusterId;
  };
  const first = await clusterId();
  expect(await clusterId()).toBe(first);
  await rm(path("m0/member"), { recursive: true });
  expect(await clusterId()).not.toBe(first);
});

test("a log is not taken for an empty disk because --wal-dir is wrong", async () => {
  const { create, path } = await planEmbedded(1);
  await (await create(0).start()).stop();
  await rm(path("m0/member/store"), { recursive: true });
  await expect(create(0, { walDir: path("other") }).start()).rejects.toThrow("set --wal-dir");
});

test("no empty cluster begins beside a store without its log, or beside data that were set aside", async () => {
  const { create, reason, path } = await planEmbedded(1);
  await (await create(0).start()).stop();
  await rm(path("m0/member/wal"), { recursive: true });
  expect(await reason()).toContain("its data are damaged");
  await rename(path("m0/member"), path("m0/member.kept-12ab"));
  expect(await reason()).toContain("--discard-data=12ab");
  await create(0, { discardData: ["12ab"] }).start();
});

test.each([
  [
    { initialClusterState: "new", restoreFrom: "backups" },
    "--restore-from needs --initial-cluster-state=auto",
  ],
  [{ initialCluster: "" }, "auto needs --initial-cluster"],
] as const)("refuses %o", async (flags, text) => {
  await expect((await planEmbedded(1)).create(0, flags).start()).rejects.toThrow(text);
});
