/** If these fail, a command that moves many keys times out on a thin link or a slow cluster, or leaves a long link idle. */
import "../../support/vitest/own-modules.js";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { pause } from "../../../src/base/timers.js";
import { callWithRetries } from "../../../src/client/changes/calls.js";
import { PacedReads } from "../../../src/client/changes/paced-reads.js";
import { RequestLimits } from "../../../src/client/changes/request-limits.js";
import { type TransferOptions, TransferWindow } from "../../../src/client/changes/transfer-window.js";
import { GrpcCode, QuorateClientError, unsentError } from "../../../src/client/errors.js";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const callMs = 5_000;

/** Carries one request after the other. A request that has timed out still takes its time. */
class Link {
  timeouts = 0;
  callsMax = 0;
  private calls = 0;
  private freeMs = 0;

  constructor(
    private readonly bitsPerSecond: number,
    /** A round trip and a sync. */
    private readonly baseMs: number,
  ) {}

  async carry(bytes: number, { timeoutMs }: TransferOptions): Promise<void> {
    this.freeMs = Math.max(this.freeMs, performance.now()) + (bytes * 8_000) / this.bitsPerSecond;
    const takesMs = this.freeMs + this.baseMs - performance.now();
    this.callsMax = Math.max(this.callsMax, ++this.calls);
    await pause(Math.min(takesMs, timeoutMs));
    this.calls--;
    if (takesMs <= timeoutMs) return;
    this.timeouts++;
    throw new QuorateClientError(GrpcCode.DeadlineExceeded, "context deadline exceeded", true, "far:2379");
  }
}

async function settled<Result>(work: Promise<Result>): Promise<Result> {
  return (await Promise.all([work, vi.runAllTimersAsync()]))[0];
}

/** Writes values of these sizes as an import does. Returns the simulated time. */
async function write(link: Link, sizes: readonly number[]): Promise<number> {
  const startedMs = performance.now();
  const window = new TransferWindow(callMs);
  const limits = new RequestLimits((size: number) => size);
  const batches = window.map(limits.batches(sizes, window), async (batch) => {
    const bytes = limits.sumOfBytes(batch);
    await callWithRetries(() => window.send({ bytes, send: (options) => link.carry(bytes, options) }));
    return batch;
  });
  expect((await settled(Array.fromAsync(batches))).flat()).toEqual(sizes);
  return performance.now() - startedMs;
}

const times = (count: number, size: number): number[] => Array(count).fill(size);
const mixed = [...times(2_000, 10), ...times(6, 1e6), ...times(2_000, 10), ...times(600, 10_000)];

test.each([
  ["a thin link", 1e6, 20],
  ["a thin and long link", 5e6, 600],
  ["slow syncs", 5e6, 3_000],
])("writes of mixed sizes fill %s without a timeout", async (_, bitsPerSecond, baseMs) => {
  const link = new Link(bitsPerSecond, baseMs);
  const idealMs = (mixed.reduce((sum, size) => sum + size) * 8_000) / bitsPerSecond;
  expect(await write(link, mixed)).toBeLessThan(1.2 * idealMs + 15 * baseMs);
  expect(link.timeouts).toBe(0);
});

test.each([
  ["a link that is too thin for the first window", 200_000, 20],
  ["syncs that are longer than the timeout", 1e9, 6_000],
])("writes pass %s after a few timeouts", async (_, bitsPerSecond, baseMs) => {
  const link = new Link(bitsPerSecond, baseMs);
  await write(link, times(600, 10_000));
  expect(link.timeouts).toBeGreaterThan(0);
  expect(link.timeouts).toBeLessThanOrEqual(8);
});

test("small writes fill a long link, and build no queue at a busy member nearby", async () => {
  const [far, busy] = [new Link(1e9, 200), new Link(2e6, 1)];
  for (const link of [far, busy]) await write(link, times(50_000, 10));
  expect([far.callsMax, busy.callsMax]).toEqual([32, 4]);
});

test("a timeout that remains names the member, the size and the remedy", async () => {
  const failure = await write(new Link(1_000, 20), [1e6]).catch((error: unknown) => error);
  expect(failure).toMatchObject({
    mayHaveBeenApplied: true,
    message: expect.stringMatching(
      /far:2379 did not answer a call of about 1.0 MB within 1 min 20 s.*--command-timeout$/,
    ),
  });
});

test("a call that found no connection keeps its reason and its deadline", async () => {
  const window = new TransferWindow(callMs);
  const deadlines: number[] = [];
  const send = async ({ timeoutMs }: TransferOptions): Promise<never> => {
    deadlines.push(timeoutMs);
    await pause(timeoutMs);
    throw unsentError(GrpcCode.DeadlineExceeded, "context deadline exceeded: connection refused");
  };
  await expect(settled(callWithRetries(() => window.send({ bytes: 1, send })))).rejects.toThrow(/refused$/);
  expect(new Set(deadlines)).toEqual(new Set([callMs]));
});

test("large values after small ones are refused only a few times, and each key is read once", async () => {
  const values = [...times(3_000, 10), ...times(300, 1e6), ...times(20_000, 10)];
  const large = new Uint8Array(1e6);
  const reads = new PacedReads(callMs);
  let [done, refusals, answers] = [0, 0, 0];
  const send = async (keys: number) => {
    const sizes = values.slice(done, done + keys);
    if (sizes.reduce((sum, size) => sum + size) < 32e6)
      return sizes.map((size) => ({ key: large.subarray(0, 8), value: large.subarray(0, size) }));
    refusals++;
    throw unsentError(GrpcCode.ResourceExhausted, "grpc: received message larger than max");
  };
  for (; done < values.length; answers++)
    done += (await reads.read({ keysMax: 5_000, send, pairsOf: (pairs) => pairs })).length;
  expect(done).toBe(values.length);
  expect(refusals).toBeLessThanOrEqual(4);
  expect(answers).toBeLessThan(100);
});
