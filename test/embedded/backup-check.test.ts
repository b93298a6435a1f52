/** If this fails, `setup apply` reports success for a member whose backups cannot work. */
import { readdir, writeFile } from "node:fs/promises";
import { expect, test } from "vitest";
import { connect } from "../../src/client/index.js";
import { makeAgeKey } from "../support/certificates/age-keys.js";
import { advised, whyAt } from "../support/manual/advice.js";
import { planEmbedded } from "../support/processes/embedded-plan.js";

test("each member answers for its own backup location, and its status has a failure", async () => {
  const { create, path } = await planEmbedded(3);
  await writeFile(path("file"), "");
  const flags = [{ backupDir: path("backups") }, { backupDir: path("file") }, {}];
  const start = (at: number) => create(at, { ...flags[at], initialClusterState: "new" }).start();
  // A member that cannot read its location begins no cluster, but joins one.
  const [first, third] = await Promise.all([start(0), start(2)]);
  const servers = [first, await start(1), third];
  await using client = connect({ endpoints: servers.flatMap(({ endpoints }) => endpoints) });
  const [working, broken, without] = servers.map(({ endpoints }) => ({ endpoint: endpoints[0]! }));
  const { maintenance } = client;
  expect(await maintenance.checkBackups(working)).toMatchObject({ problem: "", location: path("backups") });
  expect(await maintenance.checkBackups(without)).toMatchObject({ problem: "", location: "" });
  const { problem } = await maintenance.checkBackups(broken);
  expect(problem).toContain(path("file"));
  expect((await maintenance.status(broken)).troubles).toContainEqual({
    kind: { $case: "backup", value: problem },
  });
});

test("a member that lost its recipients is reported, and saves again with them", async () => {
  const { create, path } = await planEmbedded(1);
  const { recipientsFile } = await makeAgeKey(path(""), "key");
  const plain = { backupDir: path("backups") };
  const encrypting = { ...plain, backupRecipientsFile: recipientsFile };
  const first = await create(0, encrypting).start();
  await expect.poll(async () => (await readdir(plain.backupDir)).join()).toMatch(/\.db\.gz\.age(?:,|$)/);
  await first.stop();
  const second = await create(0, plain).start();
  await advised(
    () => whyAt(second.endpoints[0]!),
    "this member has no --backup-recipients-file",
    "Restart it with the --backup-recipients-file of the other members",
  );
  await second.stop();
  await using client = (await create(0, encrypting).start()).client();
  expect((await client.maintenance.checkBackups()).problem).toBe("");
});
