/** If these fail, a command prints a wrong time as if it were right, or `compact --keep` removes young history. */
import { describe, expect, test } from "vitest";
import { revisionTimeText } from "../../../src/cli/history/revision-times.js";
import { RevisionTimes, type TimeMark } from "../../../src/client/changes/revision-times.js";
import { startCluster, type TestCluster } from "../../../src/embedded/testing.js";
import { run } from "../../support/fakes/fake-host.js";
import { jsonLines } from "./printed.js";

const mark = (revision: number, latestMs: number, earliestMs?: number): TimeMark => ({
  revision: BigInt(revision),
  earliestMs,
  latestMs,
});

describe("the answers of members", () => {
  const leader = [mark(1, 0), mark(5, 11_000, 10_000), mark(9, 61_000, 60_000)];
  const follower = [mark(1, 0), mark(5, 11_500), mark(9, 60_500)];

  test("a member that was down makes no time later", () => {
    const times = new RevisionTimes([[mark(1, 0), mark(9, 900_000)], leader, follower]);
    expect(times.timeOf(2n)).toEqual({ earliestMs: 10_000, latestMs: 11_500 });
    expect([-1, 11_499, 11_500, 61_000].map((ms) => times.revisionAt(ms))).toEqual([undefined, 1n, 5n, 9n]);
    expect(times.timeOf(10n)).toBeUndefined();
  });

  test("one member with a wrong clock makes no revision older", () => {
    const early = follower.map((one) => ({ ...one, latestMs: one.latestMs - 3_600_000 }));
    for (const members of [
      [early, leader],
      [early, leader, follower],
    ]) {
      const times = new RevisionTimes(members);
      expect(times.revisionAt(30_000)).toBe(5n);
      expect(times.timeOf(9n)!.latestMs).toBeGreaterThan(60_000);
    }
  });

  test("a lower bound that the others contradict is dropped", () => {
    const late = [mark(5, 3_611_000, 3_610_000)];
    expect(new RevisionTimes([late, follower, follower]).timeOf(5n)).toEqual({ latestMs: 11_500 });
  });
});

test("a rough time says so", () => {
  const times = [mark(1, 11_400, 10_400), mark(1, 90_000, 10_000), mark(1, 11_400)];
  expect(times.map(revisionTimeText)).toEqual([
    "1970-01-01T00:00:10Z",
    "1970-01-01T00:00:50Z ±40s",
    "before 1970-01-01T00:00:12Z",
  ]);
});

describe("compact --keep", () => {
  async function compact({ leader }: TestCluster, ...words: readonly string[]): Promise<string> {
    const argv = ["compact", ...words, `--endpoints=${leader!.endpoint}`];
    const { exitCode, out, error } = await run(argv, { program: "quorate" });
    return `${exitCode} ${out}${error}`;
  }

  test("removes only older history, also after a restart, and refuses what it cannot know", async () => {
    await using cluster = await startCluster({ members: 1, clock: "virtual" });
    const write = async (): Promise<void> => {
      await cluster.leader!.client().kv.put("key", "value");
      await cluster.advance({ seconds: 10 });
    };
    await write();
    await write();
    await write();
    expect(await compact(cluster, "--keep=10m")).toMatch(
      /^1 Error: no revision is known to be older than 10m0s: the members know the times of only the last 3\d s/,
    );
    expect(await compact(cluster, "--keep=25s")).toBe("0 compacted revision 2\n");
    expect(await compact(cluster, "--keep=25s")).toMatch(/^0 nothing to compact/);

    await cluster.members[0]!.stop();
    await cluster.members[0]!.start();
    expect(await compact(cluster, "--keep=16s")).toBe("0 compacted revision 3\n");
    await cluster.leader!.client().kv.put("key", "value");
    await cluster.advance({ seconds: 0 });
    expect(await compact(cluster, "--keep=0")).toBe("0 compacted revision 5\n");

    expect(await compact(cluster, "--keep=1m", "5")).toMatch(/^128 .*exclude each other/);
    expect(await compact(cluster, "--keep=-1m")).toMatch(/^128 .*must not be negative/);
  });

  test("does not count the time for which the clock says that a member was down", async () => {
    await using cluster = await startCluster({ members: 1, clock: "virtual" });
    for (const value of ["old", "young"]) {
      await cluster.leader!.client().kv.put("key", value);
      await cluster.advance({ seconds: 10 });
    }
    await cluster.members[0]!.stop();
    await cluster.advance({ seconds: 3_600 });
    await cluster.members[0]!.start();
    expect(await compact(cluster, "--keep=10m")).toMatch(/^1 Error: no revision is known to be older/);
    expect(await compact(cluster, "--keep=16s")).toBe("0 compacted revision 2\n");
  });
});

test("history has times without an audit log, and --since leaves out only what is certainly older", async () => {
  await using cluster = await startCluster({ members: 1, clock: "virtual" });
  const history = async (...words: readonly string[]) => {
    const argv = ["history", ...words, `--endpoints=${cluster.members[0]!.endpoint}`];
    const { out, error } = await run(argv, { program: "quorate" });
    return { out: String(out), error };
  };
  const listed = async (since: string) =>
    jsonLines(await history("-w", "json", `--since=${since}`)).map(({ revision }) => revision);
  for (const key of ["a", "b"]) {
    await cluster.client().kv.put(key, "value");
    await cluster.advance({ seconds: 30 });
  }
  expect((await history()).out).toMatch(/^3 +\S+Z +created b$/m);
  expect((await history("3")).out).toMatch(/^Revision 3 +\S+Z$/m);
  const [b, a] = jsonLines(await history("-w", "json")).map(({ time }) => Date.parse(time));
  expect(Math.abs(b! - a! - 30_000)).toBeLessThanOrEqual(2_000);
  expect([await listed("45s"), await listed("45s ago"), await listed("1h")]).toEqual([[3], [3], [3, 2]]);
  expect(await history("--since=5s")).toEqual({ out: "", error: "No changes.\n" });
  expect((await history("--since=soon")).error).toContain('--since "soon" is not a time');
});
