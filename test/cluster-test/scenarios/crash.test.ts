/** The faults that every operator meets, in real members (cluster-test/scenarios/mix). */
import { join } from "node:path";
import { expect, test } from "vitest";
import { runMix } from "../../../cluster-test/scenarios/mix/mix.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";
import { makeTempDir } from "../../support/temp-dir.js";

test("no promise is broken when another member takes over from the leader, and when all members are killed", async () => {
  await using directory = await makeTempDir("crash");
  const { operations } = await runMix(requireOurBinary(), {
    plan: {
      setting: {},
      clockRates: [1, 1, 1],
      boutMs: 3_000,
      bouts: [
        [
          { fault: { kind: "compact" }, startMs: 0, lastsMs: 100 },
          { fault: { kind: "pause-leader" }, startMs: 500, lastsMs: 2_500 },
        ],
        [{ fault: { kind: "kill-all" }, startMs: 500, lastsMs: 100 }],
      ],
    },
    title: "crashes",
    reportPath: join(directory.path, "report.html"),
    log: () => {},
  });
  // A machine may not have had its turn to reboot.
  const { reboots: _, ...others } = operations;
  for (const [name, count] of Object.entries(others)) expect(count, name).toBeGreaterThan(0);
});
