import "../support/vitest/own-modules.js";
import { statfsSync } from "node:fs";
import { statfs } from "node:fs/promises";
import { tmpdir } from "node:os";
import { expect, test, vi } from "vitest";
import { spaceOf } from "../../src/storage/disk-space.js";

vi.mock("node:fs/promises", { spy: true });

const mib = 1024 * 1024;

test("the space is counted in fragments, so a member sees that a disk is full before it is", async () => {
  // A folder of the host in Docker Desktop: 10 GiB, of which 1 GiB is free.
  const virtiofs = { bsize: mib, frsize: 4_096, blocks: 2_621_440, bavail: 262_144 };
  vi.mocked(statfs).mockResolvedValueOnce({ ...statfsSync(tmpdir()), ...virtiofs });
  expect(await spaceOf(tmpdir())).toEqual({ freeBytes: 1024 * mib, totalBytes: 10_240 * mib });
});

test("a file system of this machine has the size that the system says", async () => {
  const { blocks, frsize } = statfsSync(tmpdir());
  expect((await spaceOf(tmpdir())).totalBytes).toBe(blocks * frsize);
});
