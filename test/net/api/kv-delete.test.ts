/** Deletes on a nearly full disk. If these fail, a member cannot flush and so cannot compact, or refuses writes on a half-empty disk. */
import { expect, test, vi } from "vitest";
import { Later } from "../../../src/base/async/later.js";
import { silentLogger } from "../../../src/base/logger.js";
import { tombstoneBytes } from "../../../src/core/mvcc/key-value.js";
import type { DeleteRangeRequest } from "../../../src/core/mvcc/requests.js";
import type { RevisionStore } from "../../../src/core/ports/revision-store.js";
import type { Member } from "../../../src/member/contract.js";
import { StoreKeeper, type StoreKeeperDeps } from "../../../src/member/store/store-keeper.js";
import { deleteIfFits, deletesIn } from "../../../src/net/api/kv/kv-delete.js";
import { ReservedHeadroom } from "../../../src/storage/disk-headroom.js";
import type { ReserveDisk } from "../../../src/storage/disk-space.js";
import { directoryEntryBytes } from "../../../src/storage/leveldb/blocks/block-codec.js";
import { fakeDriver } from "../../member/fakes.js";
import { del, freshStore, put, txn } from "../../support/fakes/mvcc.js";

const mib = 1024 * 1024;
const refusal = /database space exceeded: .* delete them in parts/;

/** A member with 2 MiB of keys under each of the prefixes a to h, and a short key. Deleting one prefix takes 2 MiB. */
async function memberWith(freeMib: number, leasedPrefixes = "", levelLogMib = 0) {
  const { store: mvcc, leases } = freshStore();
  leases.grant(1n);
  for (const prefix of "abcdefgh")
    for (let number = 0; number < 32; number++)
      mvcc.put({
        ...put(`${prefix}${number}`.padEnd(mib / 16), ""),
        lease: leasedPrefixes.includes(prefix) ? 1n : 0n,
      });
  mvcc.put(put("short", "v".repeat(mib)));
  const disk: Partial<ReserveDisk> = {
    space: async () => ({ freeBytes: freeMib * mib, totalBytes: 64 * mib, storeFreeBytes: freeMib * mib }),
    reservedBytes: 0,
    storeSizes: async () => ({ levelLogBytes: levelLogMib * mib, tableBytes: 0, blockFileBytes: 0 }),
    logBytes: async () => 0,
  };
  const headroom = new ReservedHeadroom(disk as ReserveDisk, silentLogger);
  const deps = {
    core: { state: { mvcc } },
    driver: fakeDriver(),
    headroom,
    space: headroom,
  } as unknown as StoreKeeperDeps;
  const keeper = new StoreKeeper({ flushBytes: 0, pendingBytes: 0 } as RevisionStore, deps);
  await headroom.measure();
  const member = { upkeep: keeper } as unknown as Member;
  const remove = (spans: readonly DeleteRangeRequest[], outcome = Later.of("deleted")) =>
    deleteIfFits(member, spans, () => outcome);
  return { mvcc, disk, headroom, remove };
}

test("a disk without space to delete all keys accepts puts, and deletes that fit", async () => {
  const { headroom, remove } = await memberWith(13);
  expect(headroom.shortage(100)).toBeUndefined();
  expect(() => remove([del("a", "z")])).toThrow(refusal);
  expect(() => remove([del("a", "d"), del("d", "g")])).toThrow(refusal);
  expect(await remove([del("a", "e")])).toBe("deleted");
});

test.each([0, -1])(
  "a delete is accepted exactly if its entry and its tombstones fit (%i bytes to spare)",
  async (spareBytes) => {
    const keys = Array.from({ length: 2_000 }, (_, number) => `k${1_000 + number}`);
    const flushBytes = keys.length * (directoryEntryBytes + tombstoneBytes(keys[0]!.length));
    const { mvcc, remove } = await memberWith(2 + ("kl".length + flushBytes + spareBytes) / mib);
    for (const key of keys) mvcc.put(put(key, ""));
    if (spareBytes === 0) expect(await remove([del("k", "l")])).toBe("deleted");
    else expect(() => remove([del("k", "l")])).toThrow(refusal);
  },
);

test("deletes leave room to turn LevelDB's log into a table, for the compaction and for a start", async () => {
  const { headroom } = await memberWith(20, "", 3);
  expect(headroom.deleteRoomBytes).toBe(12 * mib);
});

test("a full disk of the Raft log stops puts, but no delete, flush or compaction", async () => {
  const { disk, headroom, remove } = await memberWith(0);
  disk.space = async () => ({ freeBytes: mib, totalBytes: 64 * mib, storeFreeBytes: 1_000 * mib });
  await headroom.measure();
  expect(headroom.shortage(100)).toContain("nearly full");
  expect(await remove([del("a", "z")])).toBe("deleted");
  expect([headroom.fits(100 * mib, "kept"), headroom.isTight]).toEqual([true, false]);
});

test("a delete right after the end of a lease leaves the space of that lease's tombstones", async () => {
  const { headroom } = await memberWith(13);
  const before = headroom.deleteRoomBytes;
  headroom.keepRoomFor(() => ({ flushBytes: 5 * mib, leaseBytes: 0 }));
  expect(headroom.deleteRoomBytes).toBe(before - 5 * mib);
});

test("puts leave the space that the end of all leases needs, until their keys are gone or have no lease", async () => {
  const { mvcc, headroom } = await memberWith(18, "abcdef");
  expect(headroom.shortage(100)).toContain("nearly full");
  mvcc.deleteRange(del("a", "d"));
  for (let number = 0; number < 32; number++) mvcc.put(put(`d${number}`.padEnd(mib / 16), ""));
  await headroom.measure();
  expect(headroom.shortage(100)).toBeUndefined();
  expect([mvcc.leased.count, mvcc.leased.keyBytes]).toEqual([64, 4 * mib]);
});

test.each([del("a", "e"), del("e", "h")])(
  "deletes may take the space for the end of leases: %#",
  async (span) => {
    const { remove } = await memberWith(13, "abcd");
    expect(await remove([span])).toBe("deleted");
  },
);

test("a disk that lacks the space for the end of leases accepts a delete that fits", async () => {
  const { remove } = await memberWith(9, "abcdef");
  expect(await remove([del("g", "h")])).toBe("deleted");
});

test("deletes that are not applied yet keep their space, also across a measurement", async () => {
  const { headroom, remove } = await memberWith(13);
  const outcome = new Later<string>();
  const first = remove([del("a", "d")], outcome);
  expect(() => remove([del("d", "g")])).toThrow(refusal);
  await headroom.measure();
  expect(() => remove([del("d", "g")])).toThrow(refusal);
  outcome.reject(new Error("no leader"));
  await expect(first).rejects.toThrow("no leader");
  await headroom.measure();
  expect(await remove([del("d", "g")])).toBe("deleted");
});

test("a disk without any free space accepts a delete of one key, and of a few short ones", async () => {
  const { remove } = await memberWith(0);
  expect(await remove([del("a0".padEnd(mib / 16))])).toBe("deleted");
  expect(await remove([del("s", "t")])).toBe("deleted");
});

test("with space to delete all keys, a delete looks at none of them", async () => {
  const { mvcc, remove } = await memberWith(30);
  const visit = vi.spyOn(mvcc.index, "visit");
  expect(remove([del("a", "z")])).toBeInstanceOf(Later);
  expect(visit).not.toHaveBeenCalled();
});

test("the deletes of a transaction count in each branch and at each depth", () => {
  const [first, second] = [del("a", "b"), del("c")];
  const inner = txn({ success: [{ kind: "deleteRange", request: second }] });
  const request = txn({
    success: [{ kind: "deleteRange", request: first }],
    failure: [{ kind: "txn", request: inner }],
  });
  expect(deletesIn(request)).toEqual([first, second]);
});
