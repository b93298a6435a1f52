/** If these fail, a restore to a time lacks writes that were acknowledged before it, and does not say so. */
import { describe, expect, test } from "vitest";
import { silentLogger } from "../../../src/base/logger.js";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { archiveLimits } from "../../../src/extensions/backups/limits.js";
import { PendingLog } from "../../../src/extensions/backups/pending-log.js";
import { listRestorable } from "../../../src/extensions/backups/restorable-ranges.js";
import { findRestore } from "../../../src/extensions/backups/restore.js";
import { batchesUntil, type RoughInterval } from "../../../src/extensions/backups/rough-times.js";
import { PutRequest } from "../../../src/gen/etcdserver.js";
import { ArchivedMember } from "../../support/fakes/archived-member.js";
import { BucketCluster, restoredMember, tempPath } from "./bucket-cluster.js";

const ends = ({ from, to }: RoughInterval): string => `${from.revision}-${to.revision}`;

describe.each([false, true])("directory: %s", (isDirectory) => {
  /** Each writes revisions 4 and 5, and returns a time at which clients may have had both. */
  const incidents = {
    async nothing(cluster: BucketCluster) {
      cluster.put();
      cluster.put();
      return cluster.log.nowMs + 1;
    },
    async "a crash"(cluster: BucketCluster) {
      const timeMs = await incidents.nothing(cluster);
      cluster.log.nowMs += 100;
      await cluster.start({ isDirectory });
      return timeMs;
    },
    async "a partition"(cluster: BucketCluster) {
      cluster.log.catchUp = () => Promise.reject(new Error("no quorum"));
      await cluster.pass(5_000);
      cluster.log.catchUp = async () => {};
      return (await incidents.nothing(cluster)) - 2_000;
    },
  };

  test.each([
    ["nothing", 5, []],
    ["a crash", 3, ["3-5"]],
    ["a partition", 3, ["3-5"]],
  ] as const)(
    "after %s, a restore gives revision %i, with the intervals %j",
    async (name, revision, named) => {
      const cluster = await (await BucketCluster.create()).start({ isDirectory });
      await cluster.write(1);
      const timeMs = await incidents[name](cluster);
      await cluster.pass(4_000);
      await cluster.write(1);
      const { state, rough } = await restoredMember(await cluster.find({ kind: "time", timeMs }));
      expect([state.mvcc.revision, rough ? [ends(rough)] : []]).toEqual([revision, named]);
      const [series] = await listRestorable(cluster.log.directory, Date.now());
      expect(series!.ranges.flatMap((range) => range.rough.map(ends))).toEqual(named);
    },
  );
});

test("times that were joined while the archive was slow are rough", () => {
  const pending = new PendingLog(
    {
      appliedEntries: (_after, index) => [{ index, term: 1, type: 0, data: new Uint8Array() }],
    },
    { explain: (text) => ({ text }) },
  );
  const last = archiveLimits.timePointsMax + 2;
  for (let index = 1; index <= last; index++) {
    const timeMs = index * 1_000;
    pending.add({ index, revision: index, timeMs, notedMs: 0, previousIndex: index - 1, earliestMs: timeMs });
  }
  pending.dropTo(last - 3);
  pending.encodeMore({ index: last - 3, term: 1, checksum: undefined }, last);
  expect(pending.chunk).toMatchObject({ revision: last, isRough: true });
});

test("the late time of a saver that was paused does not hide what its successor has archived", async () => {
  async function* log() {
    yield { revision: 2, timeMs: 90, earliestMs: 10, entries: [] };
    yield { revision: 3, timeMs: 20, entries: [] };
    yield { revision: 4, timeMs: 40, entries: [] };
  }
  const revisions = await Array.fromAsync(
    batchesUntil(30, { revision: 1, timeMs: 0 }, log(), () => {}),
    (batch) => batch.revision,
  );
  expect(revisions).toEqual([2, 3]);
});

test("a time that the log has twice, because the clock was set back, is rough", async () => {
  const member = await ArchivedMember.start(await tempPath());
  const startMs = member.nowMs;
  await member.snapshot();
  for (const seconds of [10, 60, 20, 70]) {
    member.nowMs = startMs + seconds * 1_000;
    await member.archiver.quorum.confirm();
    member.apply("Put", PutRequest.encode(newMessage(PutRequest, { key: Buffer.from("k") })).finish());
  }
  await member.archiver.stop();
  const until = { kind: "time", timeMs: startMs + 30_000 } as const;
  const found = await findRestore(member.directory, until, { identityFile: "", logger: silentLogger });
  const { state, rough } = await restoredMember(found);
  const [series] = await listRestorable(member.directory, member.nowMs);
  expect([state.mvcc.revision, ends(rough!), series!.ranges[0]!.rough.map(ends)]).toEqual([
    2,
    "2-4",
    ["2-4"],
  ]);
});
