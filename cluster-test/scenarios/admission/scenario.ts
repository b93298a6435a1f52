/** `npm run cluster-test -- admission`: the simulator's cases of overload on real processes, to show where its model is wrong. */
import { describeCase, type LoadCase, loadCaseOf } from "../../../test/support/admission/load-case.js";
import { describeSeen } from "../../../test/support/admission/never-worse.js";
import {
  type Comparison,
  comparisonOf,
  timedCaseOf,
  type Verdict,
  verdictOf,
} from "../../../test/support/admission/verdict.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { cpuLimitRefusal } from "../../cluster/cpu-limits.js";
import { skipIf } from "../../cluster/prerequisites.js";
import { serversOf } from "../../cluster/programs.js";
import { straceRefusal } from "../../faults/degradations.js";
import type { JudgedReport } from "../judged.js";
import type { Scenario, ScenarioContext } from "../scenario.js";
import { canRun, runOnProcesses } from "./real-case.js";

const usualRounds = 12;
/** About 2 % of the simulator's cases are harmed. At that rate, one run of 12 cases in 650 has more than a sixth of them harmed. */
const harmedPartMax = 1 / 6;
const withoutRules = ["--feature-gates=AdmissionControl=false"];

export const admission: Scenario<JudgedReport> = {
  name: "admission",
  about: "under drawn loads, clients hardly ever do worse with admission control than without it",
  async run(context) {
    const { seed = 1, rounds = usualRounds, programs = ["release", "etcd"] } = context;
    skipIf(straceRefusal() ?? (await cpuLimitRefusal()));
    const cases: LoadCase[] = [];
    for (let next = seed; cases.length < rounds; next++) cases.push(...[loadCaseOf(next)].filter(canRun));
    const controls = await serversOf(programs, context.binary);
    const seeds: Record<Verdict["kind"], number[]> = { harmless: [], chance: [], harmed: [], lost: [] };
    for (const loadCase of cases) seeds[(await judge(loadCase, controls, context)).kind].push(loadCase.seed);
    if (seeds.lost.length > 0)
      throw new Error(`admission control lost a lease in the seeds ${seeds.lost.join(", ")}`);
    if (seeds.harmed.length > Math.ceil(harmedPartMax * cases.length))
      throw new Error(`admission control did harm in too many cases: the seeds ${seeds.harmed.join(", ")}`);
    return { judged: { cases: cases.length }, seeds };
  },
};

/** Only the run without rules is a standard. The other programs have other capacities, so their figures are only printed. */
async function judge(
  loadCase: LoadCase,
  controls: ReadonlyMap<string, ServerBinary>,
  { binary, log }: ScenarioContext,
): Promise<Verdict> {
  log(`seed ${loadCase.seed}: ${describeCase(loadCase)}`);
  const compare = async (timing: number): Promise<Comparison> => {
    const timed = timedCaseOf(loadCase.seed, timing);
    const without = await runOnProcesses(timed, { binary, flags: withoutRules }, undefined);
    const withRules = await runOnProcesses(timed, { binary, flags: [] }, without.capacities);
    const comparison = comparisonOf(withRules, without);
    log(comparison.text);
    for (const [program, control] of timing === 0 ? controls : []) {
      const seen = await runOnProcesses(timed, { binary: control, flags: [] }, without.capacities);
      log(`${program}: ${describeSeen(seen)}`);
    }
    return comparison;
  };
  const verdict = await verdictOf(loadCase, compare, { isSuspect: false });
  log(`verdict: ${verdict.kind}`);
  return verdict;
}
