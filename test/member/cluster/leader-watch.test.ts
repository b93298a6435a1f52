/** Waiting for a leader. If these fail, keep-alives of an election are not sent to the new leader, or block the member. */
import { expect, test } from "vitest";
import { LeaderWatch } from "../../../src/member/cluster/leader-watch.js";
import { nodeClock } from "../../../src/server/process/node-clock.js";

const any = (leader: bigint): boolean => leader !== 0n;

test("those that wait for a leader continue with it, and others wait on until their limit", async () => {
  const leaders = new LeaderWatch({ electionMs: 1_000, startedMs: 0 });
  const options = { limitMs: 60_000, clock: nodeClock };
  const anyLeader = leaders.until(any, options);
  const second = leaders.until((leader) => leader === 2n, options);
  const third = leaders.until((leader) => leader === 3n, { limitMs: 1, clock: nodeClock });
  leaders.changed(1n, 10);
  expect(await anyLeader).toBe(true);
  expect(await third).toBe(false);
  leaders.changed(2n, 20);
  expect(await second).toBe(true);
  expect(await leaders.until(any, options)).toBe(true);
});

// Each one was compared with all others. That took longer than an election, and the member was no leader any more afterwards.
test("200,000 keep-alives that wait for a leader do not stop the member when it is elected", () => {
  const leaders = new LeaderWatch({ electionMs: 1_000, startedMs: 0 });
  const clock = { ...nodeClock, after: () => () => {} };
  let reached = 0;
  const test = (): boolean => ++reached > 200_000;
  for (let count = 0; count < 200_000; count++) void leaders.until(test, { limitMs: 60_000, clock });
  const startedMs = performance.now();
  leaders.changed(1n, 10);
  expect(reached).toBe(400_000);
  expect(performance.now() - startedMs).toBeLessThan(5_000);
});

test("calls that time out share their error, because thousands can do so in one tick", () => {
  const leaders = new LeaderWatch({ electionMs: 1_000, startedMs: 0 });
  expect(leaders.timeoutError(5_000)).toBe(leaders.timeoutError(6_000));
});
