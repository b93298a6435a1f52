import { onTestFinished, vi } from "vitest";
import { patienceMs } from "../../support/patience.js";

/** Gives the members of this test time for a clean stop on a busy host, and returns limits to match. The long forms have the promised ones. */
export function widenLimits() {
  vi.stubEnv(
    "NODE_OPTIONS",
    `--import=${new URL("../../support/processes/patient-stop.mjs", import.meta.url)}`,
  );
  vi.stubEnv("ETCD_ELECTION_TIMEOUT", "3000");
  onTestFinished(() => void vi.unstubAllEnvs());
  return { exitMsMax: patienceMs, putMsMax: 60_000, leaseSeconds: 60 };
}
