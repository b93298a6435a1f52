/** If these fail, the others do not notice an old volume, an idle cluster keeps writing, or a power failure raises a false alarm. */
import { expect, test } from "vitest";
import { storeError } from "../../../src/base/etcd/errors.js";
import { limits } from "../../../src/base/limits.js";
import { reportWatermarks, saveWatermarks } from "../../../src/member/cluster/watermark-reports.js";

const intervalMs = limits.watermarkIntervalMs;

/** Member 1 beside member 2. */
function reporter({ fsync = true, isLearner = false } = {}) {
  const state = { index: 5, isActive: true, error: undefined as Error | undefined };
  const sent: number[] = [];
  let tick = (_nowMs: number): void => {};
  let nowMs = 0;
  const progress = new Map([1n, 2n].map((id) => [id, { isLearner }]));
  const ask = async (_peer: bigint, _rpc: string, { index }: { index: number }) => {
    sent.push(index);
    if (state.error) throw state.error;
  };
  reportWatermarks({ memberId: 1n, fsync }, {
    core: { raft: { state: { tracker: { progress } } } },
    driver: { onTick: (listener: typeof tick) => (tick = listener) },
    peers: { about: () => state, ask },
    watermarks: {
      get own() {
        return { index: state.index };
      },
    },
  } as never);
  const pass = async (ms: number): Promise<readonly number[]> => {
    for (const untilMs = nowMs + ms; nowMs < untilMs; nowMs += 100) await tick(nowMs);
    return sent.splice(0);
  };
  return { state, pass };
}

test("an idle member reports once, the first write after a pause at once, and further ones after the interval", async () => {
  const { state, pass } = reporter();
  expect(await pass(10 * intervalMs)).toEqual([5]);
  state.index = 6;
  expect(await pass(100)).toEqual([6]);
  state.index = 9;
  expect(await pass(intervalMs - 100)).toEqual([]);
  expect(await pass(100)).toEqual([9]);
});

test("a peer gets the report as soon as its link is up", async () => {
  const { state, pass } = reporter();
  state.isActive = false;
  expect(await pass(500)).toEqual([]);
  state.isActive = true;
  expect(await pass(100)).toEqual([5]);
});

test.each([
  ["is repeated after a failure", new Error("timed out"), [5, 5, 5]],
  ["is not repeated to etcd or an earlier release", storeError("NotCapable"), [5]],
])("a report %s", async (_, error, expected) => {
  const { state, pass } = reporter();
  state.error = error;
  expect(await pass(3 * intervalMs)).toEqual(expected);
});

test.each([{ fsync: false }, { isLearner: true }])("a member with %o reports nothing", async (options) => {
  expect(await reporter(options).pass(intervalMs)).toEqual([]);
});

test("the first watermark after a pause is saved at once, and those that follow share one write in each interval", () => {
  const savedMs: number[] = [];
  let tick = (_nowMs: number): void => {};
  let nowMs = 0;
  const isReceiving = (): boolean => nowMs >= 500 && nowMs <= 500 + 2 * intervalMs;
  saveWatermarks({
    driver: { onTick: (listener: typeof tick) => (tick = listener) },
    knownPeers: { saveWatermarks: () => isReceiving() && savedMs.push(nowMs) > 0 },
  } as never);
  for (; nowMs < 5 * intervalMs; nowMs += 100) tick(nowMs);
  expect(savedMs).toEqual([500, 500 + intervalMs, 500 + 2 * intervalMs]);
});
