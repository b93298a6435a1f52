import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { localDisk } from "../../../../src/extensions/backups/storage/backup-disk.js";
import { isMistyped } from "../../../../src/extensions/backups/storage/object-store.js";
import { openArchive } from "../../../../src/extensions/backups/storage/open-archive.js";
import { largeDisk } from "../../../../src/extensions/backups/storage/thread/large-disk.js";
import { makeAgeKey } from "../../../support/certificates/age-keys.js";
import { tempPathForTest } from "../../../support/vitest/fixtures.js";

test("a mistyped URL is told from a directory", () => {
  const mistyped = [
    "s3:b",
    "S3:/b",
    "s3//b",
    "s3:https://host/b",
    "gs:/b",
    '"s3://b"',
    "“s3://b”",
    " s3://b",
    "'/mnt'",
  ];
  const intended = ["s3://b", "s3", "s3/b", "./s3:/b", "/mnt/s3:/b", "C:/backups", "at-10:30", "äö"];
  expect([...mistyped, ...intended].filter(isMistyped)).toEqual(mistyped);
});

test("the event loop never sees the segments of other backups in an encrypted directory", async () => {
  const path = await tempPathForTest("locations");
  using archive = await openArchive(join(path, "backups"), await makeAgeKey(path, "key"));
  await expect(archive.store.list()).rejects.toMatchObject({ code: "ENOENT", path: archive.location });
  await mkdir(archive.location);
  const names = ["log.a.1.log.gz.age", "log.a.2.log.gz.age.part", "log.b.1.log.gz.age"];
  for (const name of names) await writeFile(archive.pathOf(name), "");
  const [onLoop, inThread] = [vi.spyOn(localDisk, "list"), vi.spyOn(largeDisk, "list")];
  onTestFinished(() => void vi.restoreAllMocks());
  await archive.backups(0);
  await archive.store.discardUnfinished(() => true);
  await archive.store.list({ prefix: "log.a." });
  expect(inThread.mock.settledResults.map(({ value }) => value)).toEqual([
    [names[1]],
    [names[1]],
    [names[0]],
  ]);
  expect(onLoop).not.toHaveBeenCalled();
});
