/** Files of our writer have what was written, and bbolt itself reads them; files of bbolt are read as they were written. */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { bytesToLatin1 } from "../../../src/base/bytes.js";
import { pageBytes, pageKinds } from "../../../src/storage/etcd/bbolt/format.js";
import { SnapshotError } from "../../../src/storage/etcd/snapshot-error.js";
import { run } from "../../support/made-once.js";
import { findProgram } from "../../support/processes/server-binary.js";
import { makeTempDir } from "../../support/temp-dir.js";
import { goTool } from "../../support/tools/go-tools.js";
import { leaveOut } from "../../support/vitest/leave-out.js";
import { runs } from "../../support/vitest/runs.js";
import { type Buckets, type Pairs, readDatabase, writeDatabase } from "./database-file.js";

/** A long key leaves room for a few elements in a page, so that few pairs make a tree of many levels. */
const keys = fc.uniqueArray(
  fc
    .tuple(fc.nat(100_000), fc.constantFrom(1, 17, 1_000, 1_300, 2_100, 5_000))
    .map(([id, bytes]) => String(id).padEnd(bytes, "-")),
  { maxLength: 120 },
);
const value = fc.oneof(
  { weight: 9, arbitrary: fc.uint8Array({ maxLength: 300 }).map((bytes) => bytesToLatin1(bytes)) },
  {
    weight: 1,
    arbitrary: fc.integer({ min: 3_000, max: 20_000 }).map((size) => "7".repeat(size)),
  },
);
const pairs: fc.Arbitrary<Pairs> = keys.chain((names) =>
  fc.tuple(...[...names].sort().map((name) => fc.tuple(fc.constant(name), value))),
);
const buckets = fc.record({ key: pairs, lease: pairs, meta: pairs });

/** Elements in each branch page of a file. */
function childCounts(file: Buffer): number[] {
  const counts: number[] = [];
  for (let id = 2; id * pageBytes < file.length;) {
    const at = id * pageBytes;
    if (file.readUInt16LE(at + 8) === pageKinds.branch) counts.push(file.readUInt16LE(at + 10));
    id += 1 + file.readUInt32LE(at + 12);
  }
  return counts;
}

/** As many pairs as etcd has in a page, in a tree of three levels. */
const manyPairs = Array.from({ length: 20_000 }, (_, at): readonly [string, string] => [
  `key-${String(at).padStart(13, "0")}`,
  `value ${at}`.repeat(at % 5),
]);
const many: Buckets = {
  empty: [],
  few: [["a", "b"]],
  key: manyPairs,
  large: [["a", "1".repeat(900_000)]],
};

test("a file has the pairs that were written, and no branch with a single child", async () => {
  await fc.assert(
    fc.property(buckets, (written) => {
      const file = writeDatabase(written);
      expect(readDatabase(file)).toEqual(written);
      // etcd would stop when it deletes from such a page.
      expect(Math.min(2, ...childCounts(file))).toBe(2);
    }),
  );
});

test("a cut file is refused, wherever it ends", () => {
  const file = writeDatabase({ key: manyPairs.slice(0, 500) });
  for (let end = 0; end < file.length; end += pageBytes / 2) {
    expect(() => readDatabase(file.subarray(0, end))).toThrow(SnapshotError);
  }
});

test("a changed byte gives an error or other content, but never a read outside of the file or an endless one", async () => {
  const file = writeDatabase({ key: manyPairs.slice(0, 300), lease: [["a", "b"]] });
  await fc.assert(
    fc.property(
      fc.array(fc.tuple(fc.nat(file.length - 1), fc.nat(255)), { minLength: 1, maxLength: 4 }),
      (changes) => {
        const damaged = Buffer.from(file);
        for (const [at, byte] of changes) damaged[at] = byte;
        try {
          readDatabase(damaged);
        } catch (error) {
          expect(error).toBeInstanceOf(SnapshotError);
        }
      },
    ),
    { numRuns: runs(2_000) },
  );
});

const withBbolt = "bbolt finds no fault in a file, and its copy of the file has the same pairs";
describe("bbolt itself", () => {
  if (findProgram("go") === undefined) {
    leaveOut([withBbolt], "go is not in PATH");
    return;
  }
  test(withBbolt, async () => {
    const bbolt = await goTool("bbolt");
    await using directory = await makeTempDir("bbolt");
    const ours = join(directory.path, "ours.db");
    const copy = join(directory.path, "copy.db");
    await writeFile(ours, writeDatabase(many));
    expect(await run(bbolt, ["check", ours], directory.path)).toBe("OK");
    await run(bbolt, ["compact", "-o", copy, ours], directory.path);
    expect(readDatabase(await readFile(copy))).toEqual(many);
  });
});
