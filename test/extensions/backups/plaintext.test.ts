/** A member without --backup-recipients-file. If these fail, one forgotten flag discloses all keys, or backups stop for no reason. */
import { expect, test } from "vitest";
import { makeAgeKey } from "../../support/certificates/age-keys.js";
import { BucketCluster, hourMs, tempPath } from "./bucket-cluster.js";

const lacksRecipients = "this member has no --backup-recipients-file";

async function encrypting(isDirectory: boolean, directory?: string): Promise<BucketCluster> {
  const { recipientsFile } = await makeAgeKey(await tempPath(), "key");
  return (await BucketCluster.create(directory)).start({ isDirectory, recipientsFile });
}

test.each([false, true])(
  "it adds nothing to encrypted backups, and says why (directory: %s)",
  async (isDirectory) => {
    const cluster = await encrypting(isDirectory);
    await cluster.backups.stop();
    const before = await cluster.paths(/./);
    await (await cluster.start({ isDirectory })).write(2);
    expect(await cluster.paths(/./)).toEqual(before);
    expect(cluster.backups.status().problem).toContain(lacksRecipients);
    expect(cluster.backups.status().advice).toContain("of the other members");
  },
);

test("it says so while another member saves, and is not chosen", async () => {
  const cluster = await encrypting(false);
  await Object.assign(cluster, { other: { saves: true, isAble: true } }).start();
  expect(cluster.backups.status().problem).toContain(lacksRecipients);
  expect(cluster.backups.status().advice).toContain("of the other members");
  expect(cluster.backups.report().isAble).toBe(false);
});

test("a new or restored cluster starts no plaintext series there", async () => {
  const { log } = await encrypting(true);
  const cluster = await (await BucketCluster.create(log.directory)).start({ isDirectory: true });
  expect(await cluster.backups.check()).toContain(lacksRecipients);
  expect(await cluster.paths(/\.(?:db|log)$/)).toEqual([]);
});

test("a cluster that already saves plaintext continues beside another one that encrypts", async () => {
  const plain = await (await BucketCluster.create()).start({ isDirectory: true });
  const other = await encrypting(true, plain.log.directory);
  await other.write(1);
  await other.pass(25 * hourMs);
  await plain.pass(26 * hourMs);
  expect([await plain.backups.check(), (await plain.paths(/\.db$/)).length]).toEqual([undefined, 2]);
});
