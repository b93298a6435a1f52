/** If these fail, an import leaves a gap in compressed backups, or an operator replaces a disk that was not the cause. */
import { stat } from "node:fs/promises";
import { expect, test, vi } from "vitest";
import { archiveLimits } from "../../../src/extensions/backups/limits.js";
import type { AppliedEntries } from "../../../src/extensions/backups/pending-log.js";
import { BucketCluster } from "./bucket-cluster.js";

const mib = 2 ** 20;
/** Fills one object, and compresses well. */
const value = new Uint8Array(8 * mib);

interface Costs {
  /** For each object that is compressed. */
  readonly gzipMs: number;
  readonly storeMsPerMib: number;
}

/** `write` applies so many full objects at once. `afterObject` is called when the bucket has got one. */
async function loaded({ gzipMs, storeMsPerMib }: Costs, afterObject = (_cluster: BucketCluster): void => {}) {
  const cluster = await (await BucketCluster.create()).start();
  const { log, archive } = cluster;
  const [encode, put] = [archive.codec.encode, archive.store.put];
  let storedBytes = 0;
  archive.codec.encode = async function* (content, options) {
    log.nowMs += options.isCompressed ? gzipMs : 0;
    storedBytes = 0;
    for await (const chunk of encode(content, options)) {
      storedBytes += chunk.length;
      yield chunk;
    }
  };
  archive.store.put = async (...request) => {
    await put(...request);
    log.nowMs += (storeMsPerMib * storedBytes) / mib;
    afterObject(cluster);
  };
  const write = async (count: number): Promise<void> => {
    for (let done = 0; done < count; done++) {
      log.nowMs++;
      cluster.put(value);
    }
    await cluster.backups.beforeLogCompaction(log.applied);
  };
  return { cluster, write };
}

const slowCpu = { gzipMs: 200, storeMsPerMib: 5 };
const slowLink = { gzipMs: 10, storeMsPerMib: 1_000 };

test.each([
  { limit: "the CPU", costs: slowCpu, compressed: [true, false, true] },
  { limit: "the link", costs: slowLink, compressed: [true, true, true] },
])(
  "an archive that is behind skips compression only if that helps: $limit",
  async ({ costs, compressed }) => {
    const { cluster, write } = await loaded(costs);
    await write(3);
    const sizes = await Promise.all(
      (await cluster.paths(/^log\./)).map(async (path) => (await stat(path)).size),
    );
    expect(sizes.slice(-3).map((size) => size < mib)).toEqual(compressed);
    expect(await cluster.ranges()).toEqual(["2-5"]);
  },
);

test("an archive encodes larger steps only while it is behind", async () => {
  const { cluster, write } = await loaded(slowCpu);
  const reads = vi.spyOn(cluster.log as AppliedEntries, "appliedEntries");
  await write(2);
  await cluster.write(1);
  const { chunkBytes, catchUpChunkBytes } = archiveLimits;
  expect(reads.mock.calls.map(([, , bytesMax]) => bytesMax)).toEqual([
    chunkBytes,
    catchUpChunkBytes,
    chunkBytes,
  ]);
});

test.each([
  {
    costs: slowCpu,
    cause: "writes arrive faster than this member's CPU",
    advice: expect.stringContaining("more CPU time"),
  },
  { costs: slowLink, cause: "waiting for the backup disk or bucket", advice: undefined },
])("a gap is blamed on what took the time: $cause", async ({ costs, cause, advice }) => {
  const { cluster, write } = await loaded(costs, ({ log }) => {
    log.droppedIndex = log.applied;
  });
  await write(2);
  expect(cluster.backups.status().problem).toContain(`was dropped before it was archived: ${cause}`);
  expect(cluster.backups.status().advice).toEqual(advice);
});
