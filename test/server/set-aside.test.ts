/** If these fail, a repaired member loses its old data before it has the new ones, or fills its disk with them for ever. */
import { existsSync } from "node:fs";
import { mkdir, readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { silentLogger } from "../../src/base/logger.js";
import { dropDataAside, setDataAside } from "../../src/server/data-dir/set-aside.js";
import { nodeClock } from "../../src/server/process/node-clock.js";
import { makeTempDir } from "../support/temp-dir.js";

test("the data of a removed member stay until its successor has a vote", async () => {
  const { path, remove } = await makeTempDir("aside");
  try {
    const config = { dataDir: join(path, "data"), walDir: join(path, "wal") };
    const store = join(config.dataDir, "member", "store");
    await mkdir(store, { recursive: true });
    await mkdir(config.walDir);
    for (const directory of [store, config.walDir]) await writeFile(join(directory, "file"), "old");
    await setDataAside(config, silentLogger);
    expect((await readdir(path)).sort()).toEqual(["data", "wal.replaced"]);
    expect(existsSync(join(config.dataDir, "member.replaced", "store", "file"))).toBe(true);
    // The successor was repaired too, before it had a vote.
    await mkdir(config.walDir);
    await setDataAside(config, silentLogger);
    expect(existsSync(config.walDir)).toBe(false);
    expect(existsSync(join(path, "wal.replaced", "file"))).toBe(true);

    const looks: (() => void)[] = [];
    let stopped = 0;
    const clock = {
      ...nodeClock,
      every: (_ms: number, look: () => void) => {
        looks.push(look);
        return () => void stopped++;
      },
    };
    let isVoter = false;
    dropDataAside(config, { isVoter: () => isVoter, clock, logger: silentLogger });
    looks[0]!();
    expect(existsSync(join(config.dataDir, "member.replaced"))).toBe(true);
    isVoter = true;
    looks[0]!();
    const left = async () => [...(await readdir(path)), ...(await readdir(config.dataDir)), stopped];
    await expect.poll(left).toEqual(["data", 1]);
    dropDataAside(config, { isVoter: () => true, clock, logger: silentLogger });
    expect(looks).toHaveLength(1);
  } finally {
    await remove();
  }
});
