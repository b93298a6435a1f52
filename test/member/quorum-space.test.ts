/** If these fail, a member admits a write that no quorum can store, and no delete can be committed after it. */
import { expect, test } from "vitest";
import { ampleRoom, copiesWritten } from "../../src/core/ports/disk-headroom.js";
import { QuorumSpace } from "../../src/member/space/quorum-space.js";

const entryBytes = 100;
const lastIndex = 50;

/** Member 1 of three, which has free space itself. */
function cluster({ leader = 1n, down = [] as bigint[], pendingBytes = 0 } = {}) {
  const voters = [1n, 2n, 3n];
  const memory = {
    firstIndex: () => 10,
    lastIndex: () => lastIndex,
    dataBytes: (after: number) => (lastIndex - after) * entryBytes,
  };
  const ticks: (() => void)[] = [];
  const deps = {
    core: {
      applied: lastIndex,
      raft: { state: { leader, log: { memory }, tracker: { config: { voters } } } },
      state: { membership: { members: () => voters.map((id) => ({ id, name: `m${id}` })) } },
    },
    driver: { onTick: (listener: () => void) => ticks.push(listener) },
    peers: { about: (id: bigint) => ({ isActive: !down.includes(id) }) },
    headroom: ampleRoom,
    pendingBytes: () => pendingBytes,
  } as unknown as ConstructorParameters<typeof QuorumSpace>[1];
  const space = new QuorumSpace({ memberId: 1n, electionTicks: 10, heartbeatMs: 100 }, deps);
  const report = (member: bigint, entries: number, applied = lastIndex): void => {
    const clientRoomBytes = copiesWritten * entries * entryBytes;
    space.hear({ member, applied, clientRoomBytes, deleteRoomBytes: clientRoomBytes + 1_000 });
  };
  return { space, report, tick: ticks[0]! };
}

test.each([
  { name: "a member without a report makes the quorum", setup: {}, isRefused: false },
  { name: "the third member is down", setup: { down: [3n] }, isRefused: true },
  { name: "it leads", setup: { leader: 2n }, isRefused: true },
  { name: "no quorum runs, which is another error", setup: { down: [2n, 3n] }, isRefused: false },
])("one member is full, and $name", ({ setup, isRefused }) => {
  const { space, report } = cluster(setup);
  report(2n, 0);
  expect(space.shortage(1)).toEqual(isRefused ? expect.stringMatching(/nearly full at m2$/) : undefined);
  expect(space.deleteRoomBytes).toBe(isRefused ? 1_000 : Number.POSITIVE_INFINITY);
});

test("writes that a member has not applied count against its report, also before they are in the log", () => {
  const { space, report } = cluster({ pendingBytes: 3 * entryBytes });
  report(2n, 0);
  // Of the 15 that are left, a third is the share of this member.
  report(3n, 20, lastIndex - 5);
  expect([1, 2, 3].map(() => space.admit(entryBytes))).toEqual([true, true, false]);
  expect(space.shortage(entryBytes)).toBeUndefined();
  report(3n, 20);
  expect(space.admit(entryBytes)).toBe(true);
});

test("writes wait for a leader whose own writes may need all of its space, unless they can never fit", () => {
  const { space, report } = cluster({ leader: 2n });
  report(2n, -1);
  expect([space.admit(1), space.shortage(1)]).toEqual([false, undefined]);
  report(2n, 1);
  expect(space.shortage(10 * entryBytes)).toContain("nearly full");
});

test("writes wait for a lagging member, but not for one that lacks the space for its snapshot", () => {
  const { space, report } = cluster();
  report(2n, 0);
  report(3n, 5, 9);
  expect([space.holdsWrites, space.shortage(1)]).toEqual([true, undefined]);
  report(3n, 5, 8);
  expect([space.holdsWrites, space.shortage(1)]).toEqual([false, expect.stringContaining("m2, m3")]);
});

test("a report expires, because its member may now run a release that sends none", () => {
  const { space, report, tick } = cluster({ leader: 2n });
  report(2n, 0);
  for (let count = 0; count < 50; count++) tick();
  expect(space.shortage(1)).toBeUndefined();
});
