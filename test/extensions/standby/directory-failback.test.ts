/** A site that has followed a directory of backups hands the writes back. If this fails, it replicates nothing, or rolls back to old backups. */
import { expect, test, vi } from "vitest";
import type { QuorateClient } from "../../../src/client/index.js";
import { DirectorySource } from "../../../src/extensions/standby/directory-source.js";
import { tempPathForTest } from "../../support/vitest/fixtures.js";
import { longTest } from "../../support/vitest/long-test.js";
import { caughtUp, server, typed } from "./sites.js";

function hasBackup(client: QuorateClient): Promise<void> {
  return expect
    .poll(async () => (await client.maintenance.status()).backup?.ageSeconds)
    .toBeGreaterThanOrEqual(0n);
}

function hasKey({ kv }: QuorateClient, key: string): Promise<void> {
  return expect.poll(async () => (await kv.get(key, { serializable: true })).count).toBe(1n);
}

/** The first site is lost, rebuilt as a standby of the second, and promoted again. */
async function failback(rebuiltWith: (backupDir: string) => { backupDir?: string }) {
  const backupDir = await tempPathForTest("failback");
  const lost = await server({ backupDir });
  await lost.client().kv.put("first", "1");
  await hasBackup(lost.client());
  const second = await server({ standbyOf: [backupDir] });
  await hasKey(second.client(), "first");
  await lost.stop();
  await second.client().standby.promote();
  await second.client().kv.put("second", "1");
  const rebuilt = await server({ ...rebuiltWith(backupDir), standbyOf: [second.endpoint] });
  await caughtUp(second.client(), rebuilt.client());
  await rebuilt.client().standby.promote({ afterLastWrite: true });
  return {
    a: rebuilt.client(),
    b: second.client(),
    follow: () => second.client().standby.begin([rebuilt.endpoint]),
    typeFollow: (...flags: string[]) => typed(second, "standby", "follow", rebuilt.endpoint, ...flags),
  };
}

test("it follows the new primary through the directory, once that has its backups", async () => {
  const { a, b, follow } = await failback((backupDir) => ({ backupDir }));
  await expect.poll(() => follow().then(() => "follows", String)).toBe("follows");
  await a.kv.put("third", "1");
  await hasKey(b, "third");
  await hasKey(b, "second");
});

test("it refuses to follow while the directory has only the backups of the lost site", async () => {
  const { follow } = await failback(() => ({}));
  await expect(follow()).rejects.toThrow("names a directory without current backups");
});

longTest("the command waits for the check of a large snapshot, unless it is given a timeout", async () => {
  const { typeFollow } = await failback(() => ({}));
  const { promise: checked, resolve: endCheck } = Promise.withResolvers<undefined>();
  using check = vi.spyOn(DirectorySource.prototype, "newestTimelineId").mockReturnValue(checked);
  const patient = typeFollow();
  await expect.poll(() => check).toHaveBeenCalled();
  // This one has begun later, and has the default value.
  expect(await typeFollow("--command-timeout=5s")).toContain("deadline exceeded");
  endCheck(undefined);
  expect(await patient).toContain("names a directory without current backups");
});
