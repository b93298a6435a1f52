/** If this fails, a Go client without another endpoint uses up its attempts, or is held for the calls of other clients. */
import { expect, test } from "vitest";
import type { RoutedCall } from "../../../../src/net/api/routing/policy.js";
import { Retries } from "../../../../src/net/api/routing/retries.js";

/** Whether ten equal calls from ten ports of one host, 25 ms apart, count as one that keeps coming back. */
function comesBack(
  opensConnection: boolean,
  timeoutAt = (nowMs: number): number | undefined => 5_000 - nowMs,
): boolean {
  let nowMs = 0;
  const retries = new Retries({ monotonicMs: () => nowMs });
  const attempts = Array.from({ length: 10 }, (_, at) => {
    nowMs += 25;
    const call = { peer: `[::1]:${40_000 + at}`, opensConnection, timeoutMs: timeoutAt(nowMs) };
    return retries.note({
      method: { path: "/put" },
      call,
      request: Uint8Array.of(1),
    } as unknown as RoutedCall);
  });
  return attempts.at(-1)!.keepsComingBack;
}

test("attempts through a proxy that opens a connection for each belong together, calls on lasting connections do not", () => {
  expect([comesBack(true), comesBack(false)]).toEqual([true, false]);
});

test("equal calls of the proxy's other clients do not, without deadlines or with different ones", () => {
  expect(comesBack(true, () => undefined)).toBe(false);
  expect(comesBack(true, (nowMs) => 5_000 - 10 * nowMs)).toBe(false);
});
