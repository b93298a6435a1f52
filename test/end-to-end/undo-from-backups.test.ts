/** The commonest accident, in a cluster of `quorate setup`. If this fails, a compaction makes a wrong `del --prefix` a restore by hand. */
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { pause } from "../../src/base/timers.js";
import { connect, put } from "../../src/client/index.js";
import { patienceMs } from "../support/patience.js";
import { repositoryRoot } from "../support/processes/server-binary.js";
import { SetupCluster } from "../support/processes/setup-cluster.js";
import { tempPathForTest } from "../support/vitest/fixtures.js";

test("two commands bring the keys back after a compaction, while others write", async () => {
  const [backups, scratch] = [await tempPathForTest("backups"), await tempPathForTest("scratch")];
  await using cluster = await SetupCluster.start({ flags: [`--backup-dir=${backups}`] });
  await cluster.addApp("shop");
  // The backups have no change from before their first snapshot.
  await expect.poll(() => readdir(backups)).toContainEqual(expect.stringMatching(/\.db\.gz\.age$/));
  /** Types a command in a shell that has sourced `file`. */
  const type = (command: string, file = "admin.env") =>
    new Promise<{ status: unknown; out: string; error: string }>((resolve) => {
      const PATH = `${join(repositoryRoot, "bin")}:${process.env.PATH}`;
      const env = { PATH, TMPDIR: scratch, ETCDCTL_COMMAND_TIMEOUT: `${patienceMs}ms` };
      const script = `. ./${file} && ${command}`;
      execFile("sh", ["-c", script], { cwd: cluster.directory, env }, (failure, out, error) =>
        resolve({ status: failure?.code ?? 0, out, error }),
      ).stdin!.end();
    });
  const [caPem, certPem, keyPem] = Object.values(cluster.root).map((path) => readFileSync(path));
  const timeouts = { callMs: patienceMs, dialMs: patienceMs };
  const client = connect({ endpoints: cluster.endpoints, tls: { caPem, certPem, keyPem }, timeouts });
  onTestFinished(() => client.close());
  const { kv } = client;
  const carts = Array.from({ length: 100 }, (_, at) => `shop/cart/${at}`);
  await client
    .txn()
    .then(...carts.map((key) => put(key, `of ${key}`)))
    .commit();
  await kv.put("secret/key", "hidden");

  let isWriting = true;
  const writer = (async () => {
    for (let count = 0; isWriting; count++)
      await Promise.all([kv.put("other/counter", `${count}`), pause(100)]);
  })();
  await using _ = {
    async [Symbol.asyncDispose]() {
      isWriting = false;
      await writer;
    },
  };
  expect(await type("etcdctl del --prefix shop/c")).toEqual({ status: 0, out: "100\n", error: "" });
  await kv.put("shop/cart/1", "newer");
  await kv.put("shop/cart/2", "newer");
  await kv.delete("shop/cart/2");
  await kv.compact((await kv.put("other/last", "")).header!.revision);

  const listed = await type("quorate history --prefix shop/");
  const [line = "", revision] = /^ *(\d+) .*deleted 100 keys under shop\/cart\/.*$/m.exec(listed.out) ?? [];
  expect(line, listed.out + listed.error).toMatch(/\d\d:\d\d.* root/);
  expect(listed.error).toContain("Reading the backup of ");
  const undone = await type(`quorate undo ${revision}`);
  expect(undone.status, undone.out + undone.error).toBe(7);
  const { kvs } = await kv.get("shop/", { prefix: true });
  const wanted = carts.filter((key) => key !== "shop/cart/2").sort();
  expect(kvs.map(({ key, value }) => `${key}=${value}`)).toEqual(
    wanted.map((key) => `${key}=${key === "shop/cart/1" ? "newer" : `of ${key}`}`),
  );

  const asApp = (command: string) => type(command, "apps/shop/client.env");
  const named = `--from ${backups} --backup-identity-file backup-key.txt`;
  expect((await asApp(`quorate history ${revision}`)).error).toContain(
    "Name their directory or URL with --from",
  );
  const all = await asApp(`quorate history --limit 0 ${named}`);
  expect([all.out.includes("created 100 keys"), all.out.includes("secret")]).toEqual([true, false]);
  expect((await asApp(`quorate history ${revision} --from ${backups}`)).error).toContain(
    "pass its private key with --backup-identity-file",
  );
  expect(await readdir(scratch)).toEqual([]);
});
