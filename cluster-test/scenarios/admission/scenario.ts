/** `npm run cluster-test -- admission`: the simulator's cases of overload on real processes, to show where its model is wrong. */
import { describeCase, type LoadCase, loadCaseOf } from "../../../test/support/admission/load-case.js";
import { describeSeen, harmsOf } from "../../../test/support/admission/never-worse.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { serverOf } from "../../cluster/programs.js";
import { straceRefusal } from "../../faults/degradations.js";
import { cpuLimitRefusal } from "../overload/cpu-limits.js";
import type { Scenario, ScenarioContext } from "../scenario.js";
import { canRun, runOnProcesses } from "./real-case.js";

const usualRounds = 12;
const withoutRules = ["--feature-gates=AdmissionControl=false"];

export const admission: Scenario = {
  name: "admission",
  about: "under drawn loads, no client does worse with admission control than without it",
  async run(context) {
    const { seed = 1, rounds = usualRounds, programs = ["release", "etcd"] } = context;
    const refusal = straceRefusal() ?? (await cpuLimitRefusal());
    if (refusal !== undefined) return refusal;
    const cases: LoadCase[] = [];
    for (let next = seed; cases.length < rounds; next++) cases.push(...[loadCaseOf(next)].filter(canRun));
    const controls = new Map<string, ServerBinary>();
    const harms: string[] = [];
    for (const program of programs) {
      const server = await serverOf(program, context.binary);
      if ("missing" in server) return server.missing;
      controls.set(program, server);
    }
    for (const loadCase of cases) harms.push(...(await compare(loadCase, controls, context)));
    if (harms.length > 0) throw new Error(`admission control did harm:\n${harms.join("\n")}`);
    return { seeds: cases.map((each) => each.seed) };
  },
};

/** Only the run without rules is a standard. The other programs have other capacities, so their figures are only printed. */
async function compare(
  loadCase: LoadCase,
  controls: ReadonlyMap<string, ServerBinary>,
  { binary, log }: ScenarioContext,
): Promise<readonly string[]> {
  log(`seed ${loadCase.seed}: ${describeCase(loadCase)}`);
  const without = await runOnProcesses(loadCase, { binary, flags: withoutRules }, undefined);
  log(`  without rules: ${describeSeen(without)}`);
  const withRules = await runOnProcesses(loadCase, { binary, flags: [] }, without.capacities);
  log(`  with rules: ${describeSeen(withRules)}`);
  for (const [program, control] of controls) {
    const seen = await runOnProcesses(loadCase, { binary: control, flags: [] }, without.capacities);
    log(`  ${program}: ${describeSeen(seen)}`);
  }
  return harmsOf(loadCase, withRules, without).map(({ text }) => `seed ${loadCase.seed}, ${text}`);
}
