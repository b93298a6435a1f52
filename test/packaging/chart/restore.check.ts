/** If one of these fails, the manual's command does not bring a cluster back from its backups. */
import { expect, onTestFinished, test } from "vitest";
import { makeAgeKey } from "../../support/certificates/age-keys.js";
import { s3Keys, startMinio } from "../../support/network/s3-servers.js";
import { forEachTest } from "../../support/vitest/fixtures.js";
import { hostAddress } from "./rig/namespace.js";
import { Release, wipe } from "./rig/release.js";
import { isShort, secondsSince } from "./rig/times.js";
import type { Writer } from "./rig/writer.js";

const release = forEachTest(() => Release.prepare());

async function archivedRevision(location: string): Promise<number> {
  const list = await release.exec(0, "quorate", "backup", "list", location, "-w", "json");
  return JSON.parse(list).series[0].ranges.at(-1).to.revision;
}

/** Wipes all volumes under writes, and restores by the manual's command. */
async function loseAllAndRestore(writer: Writer, from: string, ...more: readonly string[]): Promise<void> {
  const lossMsMax = 10_000;
  // Otherwise an empty cluster would pass.
  const archived = writer.acknowledged.at(-1)!.revision;
  await expect.poll(() => archivedRevision(from)).toBeGreaterThanOrEqual(archived);
  // Only the long form bounds the loss, and so needs writes for longer than that.
  if (!isShort)
    await expect
      .poll(() => writer.acknowledged.at(-1)!.atMs - writer.acknowledged[0]!.atMs)
      .toBeGreaterThan(1.5 * lossMsMax);
  const lossMs = performance.now();
  await release.crash([0, 1, 2], wipe);
  await expect.poll(() => release.why(0)).toMatch(/has backups/);
  for (const state of await release.podStates()) expect(state).toContain("not ready");

  const startMs = performance.now();
  const request = [`--from-literal=from=${from}`, ...more];
  await release.namespace.run("kubectl", "create", "secret", "generic", "quorate-restore", ...request);
  await release.settled(3);
  secondsSince(startMs, "a restored cluster is whole");
  const lost = await writer.lost();
  expect(lost.filter(({ revision }) => revision <= archived)).toEqual([]);
  const lostMs = lossMs - (lost[0]?.atMs ?? lossMs);
  console.log(`it lacks the writes of ${(lostMs / 1000).toFixed(1)} s`);
  if (!isShort) expect.soft(lostMs).toBeLessThan(lossMsMax);
  const revisions = writer.acknowledged.map(({ revision }) => Number(revision));
  expect(revisions, "no revision is used twice").toEqual([...new Set(revisions)].sort((a, b) => a - b));
}

async function expectVerified(): Promise<void> {
  await release.namespace.run("kubectl", "create", "job", "verify", "--from=cronjob/quorate-verify");
  const conditions = () =>
    release.namespace.run("kubectl", "get", "job", "verify", "-o", "jsonpath={.status.conditions[*].type}");
  await expect.poll(conditions).toMatch(/Complete|Failed/);
  expect(await conditions()).toContain("Complete");
}

test("all volumes are lost, and one command restores from an encrypted bucket [short]", async () => {
  const { endpoint, bucket, stop } = await startMinio(hostAddress);
  onTestFinished(stop);
  await release.namespace.setSecret("bucket", {
    AWS_ACCESS_KEY_ID: s3Keys.accessKeyId,
    AWS_SECRET_ACCESS_KEY: s3Keys.secretAccessKey,
  });
  const key = await makeAgeKey(release.namespace.directory, "backups");
  await release.namespace.setSecret("identity", { identity: key.privateKey });
  const backup = {
    url: `s3://${bucket}/production`,
    endpoint,
    credentialsSecret: "bucket",
    recipients: [key.publicKey],
    verify: { schedule: "@daily", identitySecret: "identity" },
  };
  const writer = await release.installAndWrite({ backup });
  await loseAllAndRestore(writer, backup.url, `--from-file=identity=${key.identityFile}`);
  await expectVerified();
});

test("all volumes are lost, and one command restores from a shared claim", async () => {
  await release.namespace.createSharedClaim("backups");
  const writer = await release.installAndWrite({
    backup: { existingClaim: "backups", verify: { schedule: "@daily" } },
  });
  await loseAllAndRestore(writer, "/backups");
  await expectVerified();
  // A request that was left behind restores nothing beside a running cluster.
  const lost = await writer.lost();
  await release.crash([0], wipe);
  await release.settled(3);
  expect(await writer.lost()).toEqual(lost);
});
