/** Short forms of the scenarios `backup` and `backup-times` of cluster-test/. */
import { expect, test } from "vitest";
import { runBackups } from "../../../cluster-test/scenarios/backups/backup.js";
import { runBackupTimes } from "../../../cluster-test/scenarios/backups/backup-times.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";
import { longTest } from "../../support/vitest/long-test.js";

test("a cluster under writes, one of whose members is killed, can be restored to an earlier moment in each way", async () => {
  const binary = requireOurBinary();
  const report = await runBackups(binary, {
    rounds: 1,
    writers: 4,
    putsBetween: 300,
    interval: "24h",
    log: () => {},
  });
  // The snapshot is shared: no other member saves one while the first is away.
  expect(report).toMatchObject({ restores: 4, snapshots: 1 });
});

longTest(
  "a restore to a time near a crash has the writes that were acknowledged until then, or names them",
  async () => {
    const options = { seed: 1, rounds: 1, kinds: ["outage-and-kill-all"], faultMsMax: 6_000, log: () => {} };
    await runBackupTimes(requireOurBinary(), options);
  },
);
