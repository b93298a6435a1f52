/** If these fail, a member on an old volume advises to give up writes that a running member has, is not rebuilt, or loses its own writes. */
import { expect, test } from "vitest";
import { nextTurn } from "../../../src/base/async/next-turn.js";
import type { Conflict } from "../../../src/core/identity/conflicts.js";
import { RolledBackMember } from "../../../src/member/cluster/rolled-back.js";

const electionMs = 1_000;

/** What member `at` says, which has committed the entries from 1 to `last` in `term`. */
function directoryOf(at: number, size: number, last: number, term = 2) {
  const members = Array.from({ length: size }, (_, at) => ({
    ...{ id: BigInt(at + 1), name: `m${at + 1}`, isLearner: false },
    ...{ peerUrls: [`${at + 1}`], clientUrls: [] },
  }));
  const dataIds = Object.fromEntries(members.map(({ id }) => [id, `d${id}`]));
  const origin = { dataId: `d${at}`, dataIds, forcedId: "", terms: [{ term, first: 1, last, checksum: 0 }] };
  return { clusterId: 7n, members, removed: [], origin, formerForcedIds: [] };
}

interface Scenario {
  /** The length of the others' member list. */
  readonly size?: number;
  readonly hasLeader?: boolean;
  readonly hasEtcd?: boolean;
  readonly isLearner?: boolean;
  /** How long the others take to tell their vitals, in each look. */
  readonly lateMs?: readonly number[];
  /** This member has another log, and has seen m1 further. */
  readonly diverged?: number;
  /** This member is not in the list of m1, and has called it. */
  readonly caller?: number;
}

/** Three looks of m1, whose volume lists three members. `committed` has the index of each other member that runs. */
async function looked(committed: Record<string, number>, scenario: Scenario) {
  const { size = 3, hasLeader = false, hasEtcd = false, lateMs = [], diverged, caller = 0 } = scenario;
  const list = directoryOf(1, 3, 10);
  const reports: Conflict[] = [];
  const repairers: bigint[] = [];
  let look = (): void => {};
  let looks = 0;
  const askUnlinked = async ({ id }: { id: bigint }, rpc: string, _request: unknown, timeoutMs: number) => {
    if (!(`${id}` in committed)) throw new Error("connection refused");
    if (rpc === "changeMembers") repairers.push(id);
    if ((lateMs[looks] ?? 0) > timeoutMs) throw new Error("deadline exceeded");
    return { hasLeader };
  };
  const describe = async ([url = ""]: string[]) => {
    if (!(url in committed)) return url === "1" ? list : undefined;
    const directory = directoryOf(Number(url), size, committed[url]!, Number(url) === diverged ? 3 : 2);
    directory.members[0]!.isLearner = scenario.isLearner ?? false;
    return directory;
  };
  const lacked = { term: 2, index: 20 };
  new RolledBackMember(
    { memberId: 1n, name: "m1", heartbeatMs: electionMs / 10, electionTicks: 10 } as never,
    {
      core: { state: { membership: { member: () => list.members[0], hasEtcd } } },
      peers: { askUnlinked },
      clock: { every: (_ms: number, task: () => void) => (look = task) },
      fail: (error: unknown) => expect.unreachable(String(error)),
      watermarks: { lacked, lackedAt: () => lacked, onRollback: (listener: () => void) => listener() },
      identity: {
        ...{ origin: list.origin, list, describe, readOwnUrl: () => {} },
        unlisted: directoryOf(caller, caller, 0).members.slice(-1),
        stopAsRolledBack: (conflict: Conflict) => reports.push(conflict),
      },
    } as never,
  );
  await nextTurn();
  for (looks = 1; looks < 3; looks++) {
    look();
    await nextTurn();
  }
  return { reports, repairers, advice: reports.map(({ advice }) => advice).join("\n") };
}

test("its first advice knows the members that were added after the copy", async () => {
  const { reports } = await looked({ 2: 30, 5: 31 }, { size: 5 });
  expect(reports[1]!.advice).toMatch(/^Start m3 and m4, .* restart m5 once with --force-new-cluster$/);
});

test("it asks for a repair, except beside etcd, where it advises a new member", async () => {
  expect((await looked({ 2: 30, 3: 30 }, { hasLeader: true })).repairers).toContain(2n);
  const { repairers, reports } = await looked({ 2: 30, 3: 30 }, { hasLeader: true, hasEtcd: true });
  expect(repairers).toEqual([]);
  expect(reports.at(-1)!.advice).toContain("remove it, and add it again with an empty data directory");
});

test("a learner asks for no repair, which would give it a vote", async () => {
  const { repairers, advice } = await looked({ 2: 30, 3: 30 }, { hasLeader: true, isLearner: true });
  expect(repairers).toEqual([]);
  expect(advice).toContain("member repair");
});

test.each([
  ["after many election timeouts", [20, 20, 20]],
  ["only every other time", [0, Number.POSITIVE_INFINITY, 0]],
])("it asks for a repair, and advises no force, if the others answer %s", async (_, timeouts) => {
  const lateMs = timeouts.map((count) => count * electionMs);
  const { repairers, advice } = await looked({ 2: 30, 3: 30 }, { hasLeader: true, lateMs });
  expect(repairers).toContain(2n);
  expect(advice).not.toContain("force");
});

test("it finds a cluster of which it lists no running member", async () => {
  const { repairers } = await looked({ 4: 30, 5: 30 }, { size: 5, hasLeader: true, caller: 5 });
  expect(repairers).toContain(4n);
});

test("beside a diverged log that has seen it further, it asks no leader for a repair", async () => {
  const { repairers, reports } = await looked({ 2: 30, 3: 30 }, { hasLeader: true, diverged: 3 });
  expect(repairers).toEqual([]);
  expect(reports.at(-1)!.text).toContain("have diverged from those of m3");
});
