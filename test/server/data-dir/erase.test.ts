/** A compaction leaves dead values in dense files. If this fails, a backup or a defragmented store still has a deleted secret. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { storePath } from "../../storage/store-path.js";
import { keysAndHash, leaveDeadSecret, secret } from "../../support/dead-secret.js";
import { run } from "../../support/fakes/fake-host.js";
import { ProcessCluster } from "../../support/processes/process-cluster.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";
import { fill, openIn } from "../../support/store-fixture.js";
import { cases } from "../../support/vitest/runs.js";

function hasSecret(directory: string): boolean {
  return readdirSync(directory, { recursive: true, withFileTypes: true }).some(
    (entry) => entry.isFile() && readFileSync(join(entry.parentPath, entry.name)).includes(secret),
  );
}

test.each(cases(["running"], ["stopped"]))(
  "a dead value is in no backup, and `defrag` of a %s member erases it",
  async (kind) => {
    const cluster = await ProcessCluster.start(requireOurBinary(), { count: 1 });
    onTestFinished(() => cluster.destroy());
    const { dataDir } = cluster.plan(0);
    const store = join(dataDir, "member", "store");
    const restart = async () => {
      cluster.restart(0);
      await cluster.healthy(0);
      return cluster.connectTo(0);
    };
    await using first = cluster.connectTo(0);
    await leaveDeadSecret(first);
    const expected = await keysAndHash(first);
    await cluster.kill(0);
    expect(hasSecret(store)).toBe(true);

    await using second = await restart();
    const backup = await Array.fromAsync(second.maintenance.snapshot(), ({ blob }) => Buffer.from(blob));
    expect(["key/59", secret].map((text) => Buffer.concat(backup).includes(text))).toEqual([true, false]);
    if (kind === "running") await second.maintenance.defragment();
    await cluster.stop(0);
    if (kind === "stopped") await run(["defrag", "--data-dir", dataDir], { program: "etcdutl" });
    expect(hasSecret(store)).toBe(false);

    await using third = await restart();
    expect(await keysAndHash(third)).toEqual(expected);
  },
);

test("`defrag` erases a short value that LevelDB has only in its log so far", async () => {
  const directory = await storePath();
  const store = await openIn(directory);
  store.append(2, 0, false, Buffer.from(secret));
  await fill(store, 3, 5);
  await store.compact(5, ({ main }) => main > 2);
  await store.defragment();
  await store.close();
  expect(hasSecret(directory)).toBe(false);
});
