/** If this fails, `setup apply` reports success for a member whose backups cannot work. */
import { writeFile } from "node:fs/promises";
import { expect, test } from "vitest";
import { connect } from "../../src/client/index.js";
import { planEmbedded } from "../support/processes/embedded-plan.js";

test("each member answers for its own backup location, and its status has a failure", async () => {
  const { create, path } = await planEmbedded(3);
  await writeFile(path("file"), "");
  const flags = [{ backupDir: path("backups") }, { backupDir: path("file") }, {}];
  const servers = await Promise.all(
    flags.map((own, at) => create(at, { ...own, initialClusterState: "new" }).start()),
  );
  await using client = connect({ endpoints: servers.flatMap(({ endpoints }) => endpoints) });
  const [working, broken, without] = servers.map(({ endpoints }) => ({ endpoint: endpoints[0]! }));
  const { maintenance } = client;
  expect((await maintenance.checkBackups(working)).problem).toBe("");
  expect((await maintenance.checkBackups(without)).problem).toBe("");
  const { problem } = await maintenance.checkBackups(broken);
  expect(problem).toContain(path("file"));
  expect((await maintenance.status(broken)).troubles).toContainEqual({
    kind: { $case: "backup", value: problem },
  });
});
