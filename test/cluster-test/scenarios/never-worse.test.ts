/** A short form of the scenario `never-worse` of cluster-test/. Its faults are shorter than a lease, and kill no member. */
import { expect, test } from "vitest";
import { type Disturbance, faultsNamed } from "../../../cluster-test/scenarios/never-worse/disturbances.js";
import {
  comparisonRefusal,
  type Plan,
  runNeverWorse,
} from "../../../cluster-test/scenarios/never-worse/scenario.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";
import { leaveOut } from "../../support/vitest/leave-out.js";

function disturbance(name: string, lastsMs: number, compacts: boolean): Disturbance {
  return { fault: faultsNamed([name])[0]!, lastsMs, compacts };
}

/** No fault causes an election, whose random time would set equal clusters apart now and then. */
const plan: Plan = new Map([
  ["passwords", [disturbance("cut-off-follower", 4_000, true), disturbance("lost-quorum", 2_500, false)]],
  ["certificates", [disturbance("cut-link", 4_000, false), disturbance("cut-off-leader", 2_500, true)]],
]);

/** Three times the defaults, with which a busy host causes elections all the time. */
const args = ["--heartbeat-interval=300", "--election-timeout=3000"];

const title = "in short faults, no client loses what it keeps without the mitigation or with etcd";
const refusal = comparisonRefusal();
if (refusal !== undefined) leaveOut([title], refusal);
else
  test(title, async () => {
    const report = await runNeverWorse(requireOurBinary(), plan, { linkDelayMs: 0, args, log: console.log });
    expect(report).toEqual({ disturbances: 4 });
  });
