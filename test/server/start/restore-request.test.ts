import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { readRestoreRequest } from "../../../src/server/start/restore-request.js";
import { tempPathForTest } from "../../support/vitest/fixtures.js";

async function requestIn(files: Readonly<Record<string, string>>, restoreFrom = "") {
  const path = await tempPathForTest("restore-request");
  mkdirSync(join(path, "..data"));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(path, name), text);
  return readRestoreRequest({ restoreFrom, restoreRequestDir: path });
}

test("the volume of a missing Secret requests nothing", async () => {
  expect(await requestIn({})).toBeUndefined();
});

test("the files name the backups and their key, unless --restore-from is given", async () => {
  const files = {
    from: "\ufeffs3://bucket/a prefix\r\n",
    identity: "key",
    "as-primary": "7\n",
    "accept-revision": "6",
  };
  expect(await requestIn(files)).toEqual({
    location: "s3://bucket/a prefix",
    asPrimary: "7",
    acceptedRevision: "6",
    identityFile: expect.stringMatching(/\/identity$/),
  });
  expect(await requestIn(files, "/backups")).toEqual({ location: "/backups" });
});

test.each<Record<string, string>>([
  { form: "/backups" },
  { from: "\n" },
  { identity: "key" },
  { from: "/backups", "key.txt": "key" },
])("%j is an error, and no reason to begin empty", async (files) => {
  await expect(requestIn(files)).rejects.toThrow('needs a location in the file "from"');
});

test("a private key in place of the location is refused, and not quoted", async () => {
  const request = requestIn({ from: "# created: today\nAGE-SECRET-KEY-1ABC\n" });
  await expect(request).rejects.toThrow(/has a private key in the file "from"; it belongs in "identity"$/);
});
