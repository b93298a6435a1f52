/** If this fails, a power failure loses acknowledged writes. */
import { constants } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { SegmentFile } from "../../../src/storage/wal/segment-file.js";
import * as parts from "../../../src/storage/write-parts.js";
import { deferred } from "../../support/cleanup.js";
import { makeTempDir } from "../../support/temp-dir.js";

async function syncsEachWrite(descriptor: number): Promise<boolean> {
  const [, flags] = /^flags:\s*(\d+)$/m.exec(await readFile(`/proc/self/fdinfo/${descriptor}`, "utf8"))!;
  return (Number.parseInt(flags!, 8) & constants.O_DSYNC) !== 0;
}

test.runIf(process.platform === "linux")("the kernel syncs a durable write, and no other", async () => {
  await using directory = await makeTempDir("segment-file");
  const file = await SegmentFile.create(join(directory.path, "segment"), 4_096);
  using writeParts = vi.spyOn(parts, "writeParts");
  await using _file = deferred(() => file.close());
  await file.writeDurably([Uint8Array.of(1)], 0);
  await file.write([Uint8Array.of(2)], 1);
  const descriptors = writeParts.mock.calls.map(([descriptor]) => descriptor);
  expect(await Promise.all(descriptors.map(syncsEachWrite))).toEqual([true, false]);
});
