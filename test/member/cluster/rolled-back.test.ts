/** If these fail, a member on an old volume advises to give up writes that a running member has, or has itself removed for good. */
import { expect, test } from "vitest";
import { nextTurn } from "../../../src/base/async/next-turn.js";
import type { Conflict } from "../../../src/core/identity/conflicts.js";
import { RolledBackMember } from "../../../src/member/cluster/rolled-back.js";

const origin = { dataId: "d1", dataIds: { 1: "d1" }, forcedId: "" };

function listOf(size: number) {
  const members = Array.from({ length: size }, (_, at) => ({
    ...{ id: BigInt(at + 1), name: `m${at + 1}`, isLearner: false },
    ...{ peerUrls: [`${at + 1}`], clientUrls: [] },
  }));
  return { clusterId: 7n, members, removed: [], origin, formerForcedIds: [] };
}

/** Three looks of m1, whose volume lists three members. `applied` has the index of each other member that runs. */
async function looked(applied: Record<string, number>, { size = 3, hasLeader = false, hasEtcd = false }) {
  const list = listOf(3);
  const reports: Conflict[] = [];
  const repairers: bigint[] = [];
  let look = (): void => {};
  const askUnlinked = async ({ id }: { id: bigint }, rpc: string) => {
    if (!(`${id}` in applied)) throw new Error("connection refused");
    if (rpc === "changeMembers") repairers.push(id);
    return { applied: applied[`${id}`], hasLeader };
  };
  new RolledBackMember(
    { memberId: 1n, name: "m1" } as never,
    {
      core: { applied: 10, state: { membership: { member: () => list.members[0], hasEtcd } } },
      peers: { askUnlinked },
      clock: { every: (_ms: number, task: () => void) => (look = task) },
      fail: (error: unknown) => expect.unreachable(String(error)),
      watermarks: { lacked: { term: 2, index: 20 }, onRollback: (listener: () => void) => listener() },
      identity: {
        ...{ origin, list, readOwnUrl: () => {} },
        describe: async ([url]: string[]) =>
          url === "1" ? list : url! in applied ? listOf(size) : undefined,
        stopAsRolledBack: (conflict: Conflict) => reports.push(conflict),
      },
    } as never,
  );
  for (let count = 0; count < 3; count++) await nextTurn().then(look);
  return { reports, repairers };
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
