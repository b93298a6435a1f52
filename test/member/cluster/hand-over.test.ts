/** To which member a leader that stops transfers its leadership. A wrong choice costs an election timeout without writes. */
import { expect, test } from "vitest";
import type { CoreEvent } from "../../../src/core/member/events.js";
import { ClusterControl } from "../../../src/member/cluster/cluster-control.js";
import { LeaderWatch } from "../../../src/member/cluster/leader-watch.js";
import { defaultTimers } from "../fakes.js";

/** Member 1 leads. Members take over if they are in `answering`; raft still counts those in `ended` as active. */
function leaderOf(members: {
  readonly match: Readonly<Record<number, number>>;
  readonly answering: readonly bigint[];
  readonly ended?: readonly bigint[];
  /** These catch up, so that the leader asks them to campaign. */
  readonly campaigning?: readonly bigint[];
  readonly roundTripMs?: number;
}) {
  const asked: bigint[] = [];
  const waitsMs: number[] = [];
  const leadership = { isReplaceable: false };
  const leaders = new LeaderWatch({ electionMs: 1_000, startedMs: 0 });
  leaders.changed(1n, 0);
  const progress = new Map(
    Object.entries(members.match).map(([id, match]) => [
      BigInt(id),
      { match, isLearner: false, isActive: true },
    ]),
  );
  const deps = {
    core: { raft: { state: { role: "leader", leader: 1n, leadership, tracker: { progress } } } },
    driver: {
      push: (event: CoreEvent) => {
        if (event.type !== "transferLeadership") return;
        asked.push(event.target);
        leadership.isReplaceable ||= members.campaigning?.includes(event.target) === true;
        if (members.answering.includes(event.target)) leaders.changed(event.target, 0);
      },
    },
    leaders,
    peers: {
      about: (id: bigint) => ({
        isActive: members.ended?.includes(id) !== true,
        roundTripMs: members.roundTripMs,
      }),
    },
    // Each wait ends at once.
    clock: {
      monotonicMs: () => waitsMs.reduce((sum, ms) => sum + ms, 0),
      after: (ms: number, elapsed: () => void) => {
        waitsMs.push(ms);
        queueMicrotask(elapsed);
        return () => {};
      },
    },
  } as unknown as ConstructorParameters<typeof ClusterControl>[1];
  const control = new ClusterControl({ ...defaultTimers, memberId: 1n, requestTimeoutMs: 5_000 }, deps);
  return { control, asked, waitsMs };
}

test("a leader transfers its leadership to no member that has just exited, even with the longest log", async () => {
  const { control, asked } = leaderOf({
    match: { 1: 9, 2: 9, 3: 7, 4: 8 },
    answering: [3n, 4n],
    ended: [2n],
  });
  await control.handOver();
  expect(asked).toEqual([4n]);
});

test("if a member does not take over, the next one is asked", async () => {
  const { control, asked } = leaderOf({ match: { 1: 9, 2: 9, 3: 8 }, answering: [3n] });
  await control.handOver();
  expect(asked).toEqual([2n, 3n]);
});

test("if no member catches up, the leader leads on and accepts writes again", async () => {
  const { control, asked } = leaderOf({ match: { 1: 9, 2: 9 }, answering: [] });
  await control.handOver();
  expect(asked).toEqual([2n, 1n]);
});

test("writes do not resume while a successor may be campaigning", async () => {
  const { control, asked } = leaderOf({ match: { 1: 9, 2: 9, 3: 8 }, answering: [], campaigning: [2n] });
  await control.handOver();
  expect(asked).toEqual([2n, 3n]);
});

test("a distant successor gets two round trips more, within the limit of the caller", async () => {
  const { control, waitsMs } = leaderOf({ match: { 1: 9, 2: 9, 3: 8 }, answering: [], roundTripMs: 200 });
  await control.handOver(undefined, 1_000);
  expect(waitsMs).toEqual([700, 300]);
});

/** `docs/reference/membership.md` has these steps: a new member gets a vote, and then the leader is removed. */
test("a change that only some members can decide goes to none of the others, even if they do not answer at once", async () => {
  const { control, asked } = leaderOf({ match: { 1: 9, 2: 7, 3: 7, 4: 9 }, answering: [4n] });
  await control.handOver((id) => id !== 4n);
  expect(asked).toEqual([2n, 3n, 1n]);
  await control.handOver(() => false);
  expect(asked.slice(3)).toEqual([4n]);
});
