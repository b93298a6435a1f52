/** `etcdutl defrag` shrinks the store of a stopped member, and creates nothing where there is none. */
import { existsSync } from "node:fs";
import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { bytesToLatin1 } from "../../src/base/bytes.js";
import { silentLogger } from "../../src/base/logger.js";
import { encodeNumber, revisionKey } from "../../src/core/member/replicated-state.js";
import { encodeKeyValue } from "../../src/core/mvcc/key-value.js";
import type { RevisionStore } from "../../src/core/ports/revision-store.js";
import { withClosedStore } from "../../src/server/data-dir/closed-store.js";
import { type Outcome, run } from "../support/fakes/fake-host.js";
import { storedRecords } from "../support/stored-records.js";
import { tempDirForEachTest } from "../support/vitest/fixtures.js";

const dataDir = tempDirForEachTest("defrag-data");

const store = (): string => join(dataDir.path, "member", "store");
const defrag = (): Promise<Outcome> => run(["defrag", "--data-dir", dataDir.path], { program: "etcdutl" });

async function diskBytes(): Promise<number> {
  const entries = await readdir(store(), { recursive: true });
  const sizes = entries.map(async (entry) => (await stat(join(store(), entry))).size);
  return (await Promise.all(sizes)).reduce((sum, size) => sum + size, 0);
}

/** Strings are compared much faster than arrays of bytes. */
async function contentOf(opened: RevisionStore): Promise<readonly string[]> {
  return (await storedRecords(opened)).map(({ main, keyValue }) => `${main} ${bytesToLatin1(keyValue)}`);
}

test("the space of deleted values returns to the file system, and the others stay", async () => {
  // Larger ones have a file each.
  const valueBytes = 120_000;
  const kept = await withClosedStore(store(), silentLogger, async (opened) => {
    for (let main = 1; main <= 40; main++) {
      const pair = {
        key: Buffer.from(`k${main}`),
        createRevision: main,
        modRevision: main,
        version: 1,
        lease: 0n,
      };
      opened.append(
        main,
        0,
        false,
        encodeKeyValue({ ...pair, value: new Uint8Array(valueBytes).fill(main) }),
      );
    }
    opened.setState(revisionKey, encodeNumber(40));
    opened.seal({ index: 9, term: 1 });
    await opened.flush();
    // A quarter is garbage: a compaction leaves that in place.
    await opened.compact(40, ({ main }) => main % 4 !== 3);
    return contentOf(opened);
  });
  const before = await diskBytes();
  const { exitCode, error } = await defrag();
  expect({ exitCode, error }).toMatchObject({
    exitCode: 0,
    error: expect.stringContaining("finished defragmenting directory"),
  });
  expect(await diskBytes()).toBeLessThan(before - 5 * valueBytes);
  expect(await withClosedStore(store(), silentLogger, contentOf)).toEqual(kept);
});

test("the store of a running member is left alone", async () => {
  const outcome = await withClosedStore(store(), silentLogger, defrag);
  expect(outcome).toMatchObject({
    exitCode: 1,
    error: expect.stringContaining(`Failed to defragment etcd data[${dataDir.path}]`),
  });
});

test("a wrong directory is reported, and no store appears there", async () => {
  expect(await defrag()).toMatchObject({
    exitCode: 1,
    error: expect.stringContaining("no such file or directory"),
  });
  expect(existsSync(store())).toBe(false);
});
