/** A call for a lock has no deadline. It must not wait for ever at a member that cannot answer it any more. */
import "../../support/vitest/own-modules.js";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { whileServing } from "../../../src/client/connection/waiting-call.js";
import { GrpcCode } from "../../../src/client/errors.js";
import { clientLimits } from "../../../src/client/limits.js";

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

/** Never answers, and fails when it is aborted. */
const lock = (signal: AbortSignal): Promise<never> =>
  new Promise((_, reject) => signal.addEventListener("abort", () => reject(new Error("aborted"))));

test("a call for a lock goes on while its member serves, and ends when the member is cut off", async () => {
  const answers = [true, false, true, false, false];
  const isServing = vi.fn(async (): Promise<boolean> => answers.shift()!);
  const ended = vi.fn();
  whileServing({ endpoint: "a", isServing }, undefined, lock).catch(ended);
  // One failed check can be an election.
  await vi.advanceTimersByTimeAsync(2 * clientLimits.clientWaitCheckMs);
  expect(ended).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(clientLimits.clientWaitCheckMs);
  const expected = { code: GrpcCode.Unavailable, mayHaveBeenApplied: true, endpoint: "a" };
  expect(ended.mock.calls[0]?.[0]).toMatchObject(expected);
  // The checks have ended. A count of all timers would include those that other test files of this process have left.
  await vi.advanceTimersByTimeAsync(3 * clientLimits.clientWaitCheckMs);
  expect(isServing).toHaveBeenCalledTimes(5);
});

test("the caller's own signal still ends a call for a lock", async () => {
  const controller = new AbortController();
  const isServing = async (): Promise<boolean> => true;
  const call = whileServing({ endpoint: "a", isServing }, controller.signal, lock);
  controller.abort();
  await expect(call).rejects.toThrow("aborted");
});
