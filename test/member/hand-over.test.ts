/** Which member a leader that stops hands over to. A wrong choice costs an election timeout without writes. */
import { expect, test } from "vitest";
import type { CoreEvent } from "../../src/core/member/events.js";
import { ClusterControl } from "../../src/member/cluster/cluster-control.js";
import { LeaderWatch } from "../../src/member/cluster/leader-watch.js";
import type { Parts } from "./fakes.js";

/** Member 1 leads. Members take over if they are in `answering`; raft still counts those in `ended` as active. */
function leaderOf(members: {
  readonly match: Readonly<Record<number, number>>;
  readonly answering: readonly bigint[];
  readonly ended?: readonly bigint[];
}) {
  const asked: bigint[] = [];
  const leaders = new LeaderWatch({ electionMs: 1_000, startedMs: 0 });
  leaders.changed(1n, 0);
  const progress = new Map(
    Object.entries(members.match).map(([id, match]) => [
      BigInt(id),
      { match, isLearner: false, isActive: true },
    ]),
  );
  const deps = {
    core: { raft: { state: { role: "leader", leader: 1n, tracker: { progress } } } },
    driver: {
      push: (event: CoreEvent) => {
        if (event.type !== "transferLeadership") return;
        asked.push(event.target);
        if (members.answering.includes(event.target)) leaders.changed(event.target, 0);
      },
    },
    leaders,
    peers: { about: (id: bigint) => ({ isActive: members.ended?.includes(id) !== true }) },
    // Each wait ends at once.
    clock: {
      monotonicMs: () => 0,
      after: (_ms: number, elapsed: () => void) => {
        queueMicrotask(elapsed);
        return () => {};
      },
    },
  } as unknown as Parts;
  const control = new ClusterControl({ memberId: 1n, requestTimeoutMs: 5_000 }, deps);
  return { control, asked };
}

test("a leader hands over to no member that has just ended, even with the longest log", async () => {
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

test("if no member takes over, the leader leads on and accepts writes again", async () => {
  const { control, asked } = leaderOf({ match: { 1: 9, 2: 9 }, answering: [] });
  await control.handOver();
  expect(asked).toEqual([2n, 1n]);
});

/** `docs/operate/members.md` begins with it: a new member gets a vote, and then the leader is removed. */
test("a change that only some members can decide goes to none of the others, even if they do not answer at once", async () => {
  const { control, asked } = leaderOf({ match: { 1: 9, 2: 7, 3: 7, 4: 9 }, answering: [4n] });
  await control.handOver((id) => id !== 4n);
  expect(asked).toEqual([2n, 3n, 1n]);
  await control.handOver(() => false);
  expect(asked.slice(3)).toEqual([4n]);
});
