/** Old hosts return after a restore elsewhere. If this fails, two clusters acknowledge writes, or the way out does not work as printed. */
import { readdir } from "node:fs/promises";
import { expect, test } from "vitest";
import { connect } from "../../src/client/index.js";
import type { QuorateServer, ServerOptions } from "../../src/embedded/server.js";
import { Catalog } from "../../src/extensions/backups/catalog.js";
import { hasSnapshot } from "../../src/extensions/backups/series.js";
import { directoryArchive } from "../../src/extensions/backups/storage/open-archive.js";
import { tempPath } from "../extensions/backups/bucket-cluster.js";
import { advised, whyAt } from "../support/manual/advice.js";
import { planEmbedded } from "../support/processes/embedded-plan.js";

test("they acknowledge no write and save no backup, until an operator chooses them", async () => {
  const backupDir = await tempPath();
  const old = await planEmbedded(3);
  const start = (at: number, flags: Partial<ServerOptions> = {}) =>
    old.create(at, { backupDir, ...flags }).start();
  const clientOf = (server: QuorateServer) => connect({ endpoints: server.endpoints });
  const catalog = new Catalog(directoryArchive(backupDir));
  /** For each series with a snapshot, the number of timelines that it names. */
  const saved = async () =>
    (await catalog.list(Date.now())).flatMap(({ backups, timelines }) =>
      backups.some(hasSnapshot) ? timelines.length : [],
    );
  const before = await Promise.all([0, 1, 2].map((at) => start(at)));
  {
    await using client = clientOf(before[0]!);
    await client.kv.put("key", "old");
    await client.timelines.check();
    await expect.poll(saved).toEqual([1]);
  }
  await Promise.all(before.map((server) => server.stop()));
  const restored = await (await planEmbedded(1)).create(0, { backupDir, restoreFrom: backupDir }).start();
  await expect.poll(saved).toEqual([1, 2]);
  await restored.stop();
  const files = async () => (await readdir(backupDir)).filter((name) => name.endsWith(".log"));
  const segments = await files();

  const returned = await Promise.all([start(0), start(1)]);
  await using client = clientOf(returned[0]);
  await expect(client.kv.put("key", "lost", { timeoutMs: 1_000 })).rejects.toThrow();
  const refusal = () => client.kv.get("key", { timeoutMs: 1_000 }).then(() => "", String);
  await advised(refusal, 'a restored cluster has replaced its own; see "quorate why"');
  const { flags } = await advised(
    () => whyAt(returned[0].endpoints[0]!),
    "restart one member here with --backup-ignore-restores-until=…",
  );
  expect(await files()).toEqual(segments);

  const relative = async () => start(2, { backupIgnoreRestoresUntil: "1s ago" });
  await expect(relative()).rejects.toThrow("a relative time moves with each start");
  await start(2, { backupIgnoreRestoresUntil: flags[0]!.split("=")[1]! });
  await expect.poll(refusal).toBe("");
  expect((await client.kv.put("key", "new", { prevKv: true })).prevKv?.version).toBe(1n);
});
