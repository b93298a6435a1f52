/** A short form of the scenario `rolling-restart` of cluster-test/. */
import { beforeAll, expect, test } from "vitest";
import { runRollingRestart } from "../../../cluster-test/scenarios/members/rolling-restart.js";
import { GoClientLoad, OwnClientLoad, type SteadyLoad } from "../../../cluster-test/workloads/steady-load.js";
import { findProgram, requireOurBinary } from "../../support/processes/server-binary.js";
import { goProgram } from "../../support/tools/interop-clients.js";
import { widenLimits } from "./wide-limits.js";

const hasGo = findProgram("go") !== undefined;
const clients = hasGo ? "Go's client and ours" : "our client (Go's is left out: go is not in PATH)";

beforeAll(async () => {
  if (hasGo) await goProgram("load");
});

test(`${clients} do not notice that all members are restarted one by one`, async () => {
  const { leaseSeconds, ...limits } = widenLimits();
  const report = await runRollingRestart(requireOurBinary(), {
    rounds: 1,
    loads: async (endpoints) => {
      const loads: SteadyLoad[] = [new OwnClientLoad({ endpoints }, { putsPerSecond: 50, leaseSeconds })];
      if (hasGo) loads.push(await GoClientLoad.start(endpoints, { putsPerSecond: 50 }));
      return loads;
    },
    ...limits,
    log: () => {},
  });
  for (const { puts } of Object.values(report.clients)) expect(puts).toBeGreaterThan(10);
});
