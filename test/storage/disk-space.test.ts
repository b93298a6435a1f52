import { statfsSync } from "node:fs";
import { tmpdir } from "node:os";
import { expect, test } from "vitest";
import { isFragmentSizeUnknown, spaceIn, spaceOf } from "../../src/storage/disk-space.js";

const fuse = 0x65735546;
const ext4 = 0xef53;
const mib = 1024 * 1024;
/** A folder of the host in Docker Desktop: 10 GiB, of which 1 GiB is free. */
const virtiofs = { type: fuse, bsize: mib, blocks: 2_621_440, bavail: 262_144 };

test("the space is counted in fragments, so a member sees that a disk is full before it is", () => {
  const space = { freeBytes: 1024 * mib, totalBytes: 10_240 * mib };
  expect(spaceIn({ ...virtiofs, frsize: 4_096 })).toEqual(space);
  expect(spaceIn(virtiofs, 4_096)).toEqual(space);
  expect(spaceIn({ type: ext4, bsize: 4_096, blocks: 256, bavail: 64 })).toEqual({
    freeBytes: mib / 4,
    totalBytes: mib,
  });
});

test("another program is asked only where Node.js does not show the size of a fragment, and it can differ", () => {
  const isLinux = process.platform === "linux";
  expect(isFragmentSizeUnknown(virtiofs)).toBe(isLinux);
  expect(isFragmentSizeUnknown({ ...virtiofs, bsize: 4_096 })).toBe(isLinux);
  expect(isFragmentSizeUnknown({ ...virtiofs, frsize: 4_096 })).toBe(false);
  expect(isFragmentSizeUnknown({ type: ext4, bsize: 4_096, blocks: 1, bavail: 1 })).toBe(false);
});

test("a file system of this machine has the size that the system says", async () => {
  const { blocks, bsize } = statfsSync(tmpdir());
  expect((await spaceOf(tmpdir())).totalBytes).toBe(blocks * bsize);
});
