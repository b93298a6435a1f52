/** If these fail, a restore takes damage for the end of the log, or refuses the backups that a crash has left. */
import { expect, test } from "vitest";
import { finish } from "../../../../src/base/async/steps.js";
import { EntryType } from "../../../../src/core/raft/types.js";
import { memoryFile } from "../../../../src/extensions/backups/storage/backup-disk.js";
import { damageIn } from "../../../../src/extensions/backups/storage/segment-damage.js";
import {
  encodeBatch,
  encodeSegmentStart,
} from "../../../../src/extensions/backups/storage/segment-format.js";
import {
  SegmentReader,
  TruncatedSegment,
} from "../../../../src/extensions/backups/storage/segment-reader.js";

const previous = { index: 0, term: 0, checksum: undefined };
const parts = [
  encodeSegmentStart({ clusterId: 7n, previous, branchPoint: "", origin: undefined }),
  ...[10, 600, 30, 700].map((sizeBytes, at) => {
    const entry = { index: at + 1, term: 1, type: EntryType.Normal, data: Buffer.alloc(sizeBytes, "\x08v") };
    return encodeBatch({ timeMs: 1e12 + at, revision: at + 2, entries: [entry] });
  }),
];
const intact = Buffer.concat(parts);
const starts = parts.map((_, at) => Buffer.concat(parts.slice(0, at)).length);
const lastAt = starts.at(-1)!;

/** For damage, the revision that the records after it reach. */
async function verdictOn(bytes: Uint8Array): Promise<"whole" | "torn" | number> {
  try {
    await using reader = await SegmentReader.open("segment", memoryFile(bytes));
    for await (const _ of reader.batches());
    return "whole";
  } catch (error) {
    if (!(error instanceof TruncatedSegment)) throw error;
    const { at } = error.rest!;
    return finish(damageIn(bytes.subarray(at), at))?.revision ?? "torn";
  }
}

test("a flipped bit is damage wherever it is, also in a length and in the last record", async () => {
  for (let at = 0; at < intact.length; at++) {
    const verdict = await verdictOn(intact.with(at, intact[at]! ^ (2 << (at % 7))));
    expect([at, verdict]).toEqual([at, at < lastAt ? 5 : 0]);
  }
});

test("a file that ends anywhere is not damaged", async () => {
  for (let end = 0; end < intact.length; end++) {
    const verdict = await verdictOn(intact.subarray(0, end));
    expect([end, verdict]).toEqual([end, starts.includes(end, 1) ? "whole" : "torn"]);
  }
});

test("zeros from a record or a sector on are a torn end, unless a record follows them", async () => {
  for (const from of [...starts, 512, 1024]) {
    expect([from, await verdictOn(Buffer.from(intact).fill(0, from))]).toEqual([from, "torn"]);
    if (from < lastAt) expect(await verdictOn(Buffer.from(intact).fill(0, from, lastAt))).toBe(5);
  }
  expect(await verdictOn(Buffer.from(intact).fill(0, intact.length - 3))).toBe(0);
});

test("a damaged length is found before a torn end", async () => {
  expect(await verdictOn(intact.with(starts[2]! + 3, 1).subarray(0, -5))).toBe(4);
});
