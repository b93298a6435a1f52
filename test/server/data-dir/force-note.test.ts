/** If this fails, a forgotten --force-new-cluster loses writes after a power failure, or a cluster manager cannot force again. */
import { mkdir, utimes, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { isConfigRewritten } from "../../../src/server/data-dir/force-note.js";
import type { ServerConfig } from "../../../src/server/flags/server-config.js";
import { segmentRef } from "../../../src/storage/wal/segment-name.js";
import { tempPathForTest } from "../../support/vitest/fixtures.js";

test.each([
  ["after the last write to the log", -1, true],
  ["while the cluster still accepted writes", -3, false],
  ["by a clock that was ahead", 1, false],
])("a configuration file that was written %s", async (_name, hours, isRewritten) => {
  const directory = await tempPathForTest("force");
  const [configFile, walDir] = [join(directory, "member.yaml"), join(directory, "wal")];
  const write = async (path: string, hoursFromNow: number): Promise<void> => {
    const time = new Date(Date.now() + hoursFromNow * 3_600_000);
    await writeFile(path, "");
    await utimes(path, time, time);
  };
  await mkdir(walDir);
  await write(join(walDir, segmentRef(0, 0).name), -4);
  await write(join(walDir, segmentRef(1, 9).name), -2);
  await write(configFile, hours);
  expect(isConfigRewritten({ configFile, walDir } as ServerConfig)).toBe(isRewritten);
});
