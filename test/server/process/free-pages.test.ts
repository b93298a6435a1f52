/** If this fails, a member refuses all writes after one burst of small buffers, until it is restarted. */
import { readFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { Pressure } from "../../../src/memory/gauge.js";
import { Memory } from "../../../src/memory/memory.js";
import { ProcessReadings } from "../../../src/memory/readings.js";
import { hasGlibc, loadTrim, returnFreePages } from "../../../src/server/process/free-pages.js";
import { planCluster, startMember } from "../../support/processes/cluster.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";
import { isLeftOut } from "../../support/vitest/leave-out.js";

/** Other systems have another malloc. */
const withGlibc = test.skipIf(isLeftOut(hasGlibc() ? undefined : "needs glibc"));

/** Returns the few buffers that outlive the burst. Each keeps malloc from shrinking its heap. */
function burst(bytes: number): readonly Buffer[] {
  const buffers = Array.from({ length: bytes / 16_000 }, () => Buffer.alloc(16_000, 1));
  return buffers.filter((_, at) => at % 100 === 99);
}

withGlibc("a container that a burst has filled is not full afterwards", () => {
  loadTrim();
  const survivors = burst(320_000_000);
  const readings = new ProcessReadings("program");
  readings.availableBytes = readings.residentBytes();
  const { gauge } = new Memory(readings, returnFreePages).budget;
  gauge.measure();
  expect(gauge.pressure).toBe(Pressure.None);
  expect(survivors).toHaveLength(200);
});

// A stalled disk also fills the memory, and a load at that time would freeze the member.
withGlibc("a member loads ffi-rs at its start", async () => {
  const plan = await planCluster(1);
  const member = startMember(requireOurBinary(), plan.members[0]!, { members: plan.members, extraArgs: [] });
  onTestFinished(async () => {
    await member.process.kill();
    await plan.directory.remove();
  });
  await member.healthy();
  expect(readFileSync(`/proc/${member.process.pid}/maps`, "latin1").includes("ffi-rs")).toBe(true);
});
