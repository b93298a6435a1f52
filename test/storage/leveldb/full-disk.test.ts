/** If this fails, a batch after a full disk is lost with the next start, because LevelDB skips what follows a damaged record. */

import { rmSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { ampleRoom } from "../../../src/core/ports/disk-headroom.js";
import { openLevelStore } from "../../../src/storage/leveldb/level-store.js";
import { planCluster } from "../../support/cluster.js";
import { isLeftOut } from "../../support/leave-out.js";
import { fillDisk, mountRefusal, SmallDisks } from "../../support/small-disks.js";
import { testMemory } from "../../support/test-memory.js";

const refusal = await mountRefusal();

test.skipIf(isLeftOut(refusal))(
  `a batch that finds the disk full gets new room, and later ones stay too (${refusal ?? "on a small disk"})`,
  async () => {
    const { members, directory } = await planCluster(1);
    const disk = await SmallDisks.mount(members, 16);
    try {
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
    } finally {
      await disk.unmount();
      await directory.remove();
    }
  },
);
