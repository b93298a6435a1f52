/** Times of a member must follow a correction of its clock, as those of its clients do. */
import { afterEach, expect, test, vi } from "vitest";
import { WallTime } from "../../src/base/wall-time.js";

afterEach(() => void vi.restoreAllMocks());

test("follows corrections of the clock, and no difference below the tolerance", () => {
  const [wall, monotonic] = [vi.spyOn(Date, "now"), vi.spyOn(performance, "now")];
  const originAt = (wallMs: number, monotonicMs: number): number => {
    wall.mockReturnValue(wallMs);
    monotonic.mockReturnValue(monotonicMs);
    return time.originMs();
  };
  const time = new WallTime(2);
  expect(originAt(1_000_000, 10)).toBe(999_990);
  expect(originAt(1_000_001, 12.5)).toBe(999_990);
  expect(originAt(4_600_020, 20)).toBe(4_600_000);
});

test("a preemption between the two clocks is no correction", () => {
  const clock = { nowMs: vi.fn(() => 1_050), monotonicMs: () => 50 };
  const time = new WallTime(2, clock);
  expect(time.originMs()).toBe(1_000);
  clock.nowMs.mockReturnValueOnce(1_010);
  expect(time.originMs()).toBe(1_000);
});
