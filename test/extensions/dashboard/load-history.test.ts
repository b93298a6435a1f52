import { expect, test } from "vitest";
import { DurationCounts } from "../../../src/base/collections/duration-counts.js";
import { VirtualClock } from "../../../src/embedded/cluster-time.js";
import { LoadHistory, type LoadHistoryDeps } from "../../../src/extensions/dashboard/load-history.js";
import { SlowRequests } from "../../../src/net/api/slow-requests.js";

/** The second of two members, which has lost the first one. */
const member = {
  memberId: 2n,
  cluster: {
    leader: 2n,
    members: () => [{ id: 1n }, { id: 2n }],
    about: (id: bigint) => ({ isActive: id === 2n }),
  },
  upkeep: {
    status: () => ({ storeBytesInUse: 7, revision: 5, backup: { ageSeconds: 60 } }),
    alarms: () => [{ memberId: 1n, alarm: "NOSPACE" }],
  },
} as unknown as LoadHistoryDeps["member"];

test("samples hold the work since the one before, of the last hour", async () => {
  const clock = new VirtualClock();
  const [reads, writes, syncs] = [new DurationCounts(), new DurationCounts(), new DurationCounts()];
  let space = { sizeBytes: 99, freeBytes: 9 };
  const disk = async () => space;
  const history = new LoadHistory({
    clock,
    member,
    disk,
    measured: {
      reads,
      writes,
      syncs: Object.assign(syncs, { beganMs: undefined }),
      slowest: new SlowRequests(clock.nowMs),
    },
  });
  const advance = (ms: number) => clock.advance(ms, () => new Promise((resolve) => setImmediate(resolve)));
  for (const ms of [2, 4]) writes.add(ms);
  await advance(10_000);
  const [first] = history.after(0);
  expect(first).toMatchObject({
    writes: { perSecond: 0.2 },
    reads: { perSecond: 0 },
    storeBytes: 7,
    revision: 5,
    diskFreeBytes: 9,
    backupAgeSeconds: 60,
    leader: "2",
    unreachable: ["1"],
    alarms: ["NOSPACE"],
  });
  expect(first!.writes.p99Ms).toBeGreaterThan(3.5);
  // No requests took no time: a chart has a gap there.
  expect(first!.reads.p99Ms).toBeUndefined();

  // A disk that has not answered is not full.
  space = { sizeBytes: 0, freeBytes: 0 };
  await advance(10_000);
  expect(history.after(first!.atMs)).toMatchObject([{ writes: { perSecond: 0 }, diskFreeBytes: undefined }]);
  await advance(2 * 3_600_000);
  expect(history.after(0)).toHaveLength(360);
  history.stop();
  await advance(10_000);
  expect(history.after(0)).toHaveLength(360);
});
