/** A segment of the archived log of a continuous backup. Its snapshots are bbolt files. */

import { crc32c } from "../../../src/base/crc32c.js";
import { newTimeline } from "../../../src/core/timelines/timelines.js";
import { memoryFile } from "../../../src/extensions/backups/storage/backup-disk.js";
import {
  encodeBatch,
  encodeSegmentStart,
  fileHeadBytes,
  idOf,
  recordHeadBytes,
} from "../../../src/extensions/backups/storage/segment-format.js";
import { SegmentReader, TruncatedSegment } from "../../../src/extensions/backups/storage/segment-reader.js";
import { SnapshotError } from "../../../src/storage/etcd/snapshot-error.js";
import { entry } from "../samples.js";
import type { FuzzTarget } from "../target.js";

export const target: FuzzTarget = {
  seeds: () => [
    Buffer.concat([
      encodeSegmentStart({
        clusterId: 2n ** 63n,
        previous: idOf(entry(4)),
        branchPoint: "1",
        origin: {
          series: "5f",
          sinceMs: 9,
          legacyMs: 8,
          sinceRevision: 3,
          isFork: true,
          dataIds: ["d"],
          timelines: [newTimeline("a", 7)],
        },
      }),
      encodeBatch({ timeMs: 1e12, revision: undefined, entries: [entry(5), entry(6, 2)] }),
      encodeBatch({ timeMs: 1e12, revision: 7, entries: [entry(7, 2)] }),
      encodeBatch({
        timeMs: 2e12,
        revision: 7,
        entries: [],
        hash: { hash: 5, hashRevision: 7, compactRevision: 2 },
      }),
    ]),
  ],
  repair(input) {
    for (let at = fileHeadBytes; at + recordHeadBytes <= input.length;) {
      const start = at + recordHeadBytes;
      const content = input.subarray(start, start + input.readUInt32LE(at));
      input.writeUInt32LE(content.length, at);
      input.writeUInt32LE(crc32c(content), at + 4);
      at = start + content.length;
    }
  },
  async parse(input) {
    await using reader = await SegmentReader.open("segment", memoryFile(input));
    for await (const _ of reader.batches());
  },
  errors: [TruncatedSegment, SnapshotError],
};
