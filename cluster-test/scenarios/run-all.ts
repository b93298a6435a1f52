/** Runs scenarios one after the other, and prints a verdict for each. */

import { CannotRun } from "../cluster/prerequisites.js";
import { type JudgedReport, requireJudged } from "./judged.js";
import type { Scenario, ScenarioContext } from "./scenario.js";

/** Returns the exit code. The other scenarios run even if one fails. One that was asked for alone fails if it cannot run here. */
export async function runAll(
  list: readonly Scenario[],
  context: Omit<ScenarioContext, "log">,
  print: (...parts: readonly unknown[]) => void,
): Promise<number> {
  let [failed, skipped] = [0, 0];
  for (const { name, run } of list) {
    const startedMs = performance.now();
    const seconds = (): string => `${((performance.now() - startedMs) / 1_000).toFixed(1)} s`;
    try {
      const report = await run({ ...context, log: (line) => print(`  ${name}: ${line}`) });
      if (isJudged(report)) requireJudged(report.judged);
      print(`ok   ${name} (${seconds()}) ${JSON.stringify(report)}`);
    } catch (error) {
      if (error instanceof CannotRun) {
        skipped++;
        print(`skip ${name}: ${error.message}`);
        continue;
      }
      failed++;
      print(`FAIL ${name} (${seconds()})`, error);
    }
  }
  print(`${list.length - failed - skipped} of ${list.length} scenarios passed`);
  return failed === 0 && skipped < list.length ? 0 : 1;
}

function isJudged(report: object): report is JudgedReport {
  return "judged" in report;
}
