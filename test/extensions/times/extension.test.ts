/** If this fails, the times of revisions wake an idle member, or a crash loses more of them than it may. */
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { silentLogger } from "../../../src/base/logger.js";
import type { Effects } from "../../../src/core/member/events.js";
import { VirtualClock } from "../../../src/embedded/cluster-time.js";
import { times } from "../../../src/extensions/times/extension.js";
import { timeLimits } from "../../../src/extensions/times/limits.js";
import { readTimes } from "../../../src/extensions/times/times-file.js";
import { testContext } from "../../support/fakes/extension-context.js";
import { patienceMs } from "../../support/patience.js";
import { tempPathForTest } from "../../support/vitest/fixtures.js";

test("each change is saved, and no timer runs on an idle member", async () => {
  const dataDir = await tempPathForTest("times");
  await mkdir(join(dataDir, "member"));
  const header = { revision: 1 };
  const member = {
    memberId: 1n,
    header: () => header,
    cluster: { leader: 2n },
    timelines: { history: { timelines: [] } },
    access: { standby: {} },
  };
  const clock = new VirtualClock();
  const instance = await times.configure({ text: () => dataDir } as never)(testContext());
  const hooks = await instance.join!({ member, clock, logger: silentLogger } as never);
  const savedRevision = () => readTimes(dataDir, silentLogger)?.marks.at(-1)?.revision;
  const expectSaved = async (): Promise<void> => {
    await clock.advance(timeLimits.lookMs + timeLimits.saveMs, async () => {});
    await expect.poll(savedRevision, { timeout: patienceMs }).toBe(header.revision);
    // The clock settles once for each moment at which timers fire, and once at the end.
    const settle = vi.fn(async () => {});
    await clock.advance(10 * timeLimits.saveMs, settle);
    expect(settle).toHaveBeenCalledOnce();
  };

  await hooks.ready!();
  await expectSaved();
  header.revision++;
  instance.turned!({ isApplying: true } as Effects, vi.fn());
  await expectSaved();
  await hooks.close!();
});
