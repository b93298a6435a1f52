/** If these fail, many snapshots at once can end a member, or one that is not read stops all backups. */
import "../../support/vitest/own-modules.js";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { limits } from "../../../src/base/limits.js";
import { Pressure } from "../../../src/memory/gauge.js";
import type { LongCall } from "../../../src/net/api/long-work.js";
import { SnapshotRoom } from "../../../src/net/api/maintenance/snapshot-room.js";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function waitAtFullRoom(pressure: Pressure) {
  const room = new SnapshotRoom(() => 100);
  const ends = [room.take(101), room.take(101)];
  const begin = vi.fn();
  void room.wait({ cancelled: false, account: { pressure } } as LongCall).then(begin);
  return { ends, begin };
}

test("while memory is tight, a snapshot waits until enough others have ended", async () => {
  const { ends, begin } = waitAtFullRoom(Pressure.Tight);
  for (const end of ends) {
    await vi.advanceTimersByTimeAsync(2.5 * limits.snapshotWaitMs);
    expect(begin).not.toHaveBeenCalled();
    end();
  }
  await vi.advanceTimersByTimeAsync(0);
  expect(begin).toHaveBeenCalled();
});

test("while memory is free, snapshots that do not end only delay the next one", async () => {
  const { begin } = waitAtFullRoom(Pressure.None);
  await vi.advanceTimersByTimeAsync(limits.snapshotWaitMs - 1);
  expect(begin).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(1);
  expect(begin).toHaveBeenCalled();
});
