/** If this fails, whoever reads unencrypted backups can act as each user who has logged in. */

import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { startServer } from "../../../src/embedded/testing.js";
import { enableRoot } from "../../support/clients/enable-auth.js";
import { postJson } from "../../support/clients/http-post.js";
import { run } from "../../support/fakes/fake-host.js";
import { tempPath } from "./bucket-cluster.js";

test("the archived log has a login without its token, and restores the writes after it", async () => {
  const backupDir = await tempPath();
  await using server = await startServer({ backupDir, bcryptCost: 4 });
  const { auth } = server.client();
  await enableRoot(auth, "pw");
  const names = () => readdir(backupDir);
  // An earlier login would be in no archived log.
  await expect.poll(async () => (await names()).some((name) => name.endsWith(".db"))).toBe(true);
  const { body } = await postJson(`${server.endpoint}/v3/auth/authenticate`, {
    name: "root",
    password: "pw",
  });
  const { token } = body as { token: string };
  await server.client({ auth: { token } }).kv.put("key", "after the login");
  const archived = async () =>
    (
      await Promise.all(
        (await names()).map((name) => readFile(join(backupDir, name), "latin1").catch(() => "")),
      )
    ).join();
  await expect.poll(archived).toContain("after the login");
  expect((await archived()).includes(token.split(".")[0]!)).toBe(false);
  const { out } = await run(["export", "key", "--from", backupDir], { program: "quorate" });
  expect(out.toString()).toContain("after the login");
});
