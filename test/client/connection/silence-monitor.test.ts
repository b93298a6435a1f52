/** When a client gives a member up. Too late, and its calls fail; too early, and a busy cluster has its clients move all the time. */
import "../../support/vitest/own-modules.js";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { pause } from "../../../src/base/timers.js";
import type { EndpointChannel } from "../../../src/client/connection/endpoint-channel.js";
import { SilenceMonitor } from "../../../src/client/connection/silence-monitor.js";
import { advanceAlone } from "../../support/vitest/advance-alone.js";

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

/** Each member answers after its time in ms. A call that never ends is sent to the first one. */
function monitorOf(...answerMs: readonly number[]) {
  const channels = answerMs.map((_, at) => ({ at }) as unknown as EndpointChannel);
  const seen = { probes: [] as number[], current: 0 };
  const monitor = new SilenceMonitor({
    channels: () => channels,
    isInUse: (channel) => channel === channels[seen.current],
    async probe(channel, signal) {
      seen.probes.push(channels.indexOf(channel));
      await pause(answerMs[channels.indexOf(channel)]!, signal);
      return !signal.aborted;
    },
    replace(_silent, serving) {
      seen.current = channels.indexOf(serving);
    },
  });
  return { seen, monitor, channel: channels[0]! };
}

const never = new Promise<string>(() => {});

test("two frozen members of five are passed within a second, and writes wait meanwhile", async () => {
  const { seen, monitor, channel } = monitorOf(Infinity, Infinity, 10, 10, 10);
  const read = monitor.track(channel, never, async () => "repeated");
  await vi.advanceTimersByTimeAsync(300);
  expect(monitor.probed(channel)).toBeDefined();
  await vi.advanceTimersByTimeAsync(700);
  expect([seen, monitor.probed(channel), await read]).toEqual([
    { probes: [0, 1, 2], current: 2 },
    undefined,
    "repeated",
  ]);
});

test("nobody moves if all members are equally slow", async () => {
  const { seen, monitor, channel } = monitorOf(900, 900, 900);
  void monitor.track(channel, never, undefined);
  await vi.advanceTimersByTimeAsync(10_000);
  expect(seen.current).toBe(0);
});

test("a long call at a healthy member costs a probe a second, and no timer stays after it", async () => {
  const { seen, monitor, channel } = monitorOf(1, 1, 1);
  void monitor.track(channel, pause(5_000), undefined);
  await advanceAlone(5_200);
  expect([seen.probes, vi.getTimerCount()]).toEqual([[0, 0, 0, 0, 0], 0]);
});
