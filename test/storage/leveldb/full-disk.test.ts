/** If this fails, a batch after a full disk is lost with the next start, because LevelDB skips what follows a damaged record. */

import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { ampleRoom } from "../../../src/core/ports/disk-headroom.js";
import { openLevelStore } from "../../../src/storage/leveldb/level/level-store.js";
import { deferred } from "../../support/cleanup.js";
import { testMemory } from "../../support/fakes/test-memory.js";
import { planCluster } from "../../support/processes/cluster.js";
import { fillDisk, mountRefusal, SmallDisks } from "../../support/processes/small-disks.js";
import { isLeftOut } from "../../support/vitest/leave-out.js";

const refusal = await mountRefusal();

test.skipIf(isLeftOut(refusal))(
  `a batch that finds the disk full gets new room, and later ones stay too (${refusal ?? "on a small disk"})`,
  async () => {
    await using planned = await planCluster(1);
    const { members } = planned;
    const disk = await SmallDisks.mount(members, 16);
    await using _disk = deferred(() => disk.unmount());
    const other = join(disk.directory(members[0]!), "other");
    let calls = 0;
    const giveUp = async () => {
      calls++;
      rmSync(other);
      return true;
    };
    const database = join(disk.directory(members[0]!), "database");
    const store = await openLevelStore(database, {
      create: true,
      headroom: { ...ampleRoom, giveUp },
      shares: testMemory.shares,
    });
    const keys = [1, 2, 3].map((key) => Uint8Array.of(key));
    const write = (key: Uint8Array) => store.batch([{ key, value: new Uint8Array(100_000).fill(key[0]!) }]);
    await write(keys[0]!);
    await fillDisk(other);
    await write(keys[1]!);
    expect(calls).toBe(1);
    await write(keys[2]!);
    await store.close();
    const reopened = await openLevelStore(database, { create: false, shares: testMemory.shares });
    for (const key of keys) expect(reopened.getSync(key)).toEqual(Buffer.alloc(100_000, key));
    await reopened.close();
  },
);

test("reads on a nearly full disk start no merge, after which LevelDB would refuse all writes", async () => {
  await using planned = await planCluster(1);
  const { members } = planned;
  const { dataDir } = members[0]!;
  const options = { create: true, shares: testMemory.shares, headroom: { ...ampleRoom, isTight: true } };
  // Each start makes a table. The key 2 is in the range of the newer one, but not in it.
  for (const keys of [[2], [1, 3]]) {
    const store = await openLevelStore(dataDir, options);
    await store.batch(keys.map((key) => ({ key: Uint8Array.of(key), value: Uint8Array.of(key) })));
    await store.close();
  }
  const store = await openLevelStore(dataDir, options);
  await using _store = deferred(() => store.close());
  const files = readdirSync(dataDir);
  for (let count = 0; count < 1_000; count++) expect(await store.get(Uint8Array.of(2))).toEqual(Buffer.of(2));
  expect(await store.get(Uint8Array.of(2, 0))).toBeUndefined();
  expect(readdirSync(dataDir)).toEqual(files);
});
