/** Runs the benchmarks of single parts. Each file under micro/ exports run(). */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { repositoryRoot } from "../../test/support/processes/server-binary.js";
import { formatFigure } from "../report/table.js";
import type { Figure, Timing } from "./timing.js";

interface MicroBenchmark {
  run(): Promise<readonly (Figure | Timing)[]> | readonly (Figure | Timing)[];
}

/** "get: 1,230,000 /s ±1.2 %, 0.813 µs each" for a timing, "memory of a watch: 528 bytes" for a figure. */
export function microLine(result: Figure | Timing): string {
  if ("unit" in result) return `${result.name}: ${formatFigure(result.value)} ${result.unit}`;
  const { name, perSecond, marginPercent } = result;
  return `${name}: ${formatFigure(perSecond)} /s ±${marginPercent.toFixed(1)} %, ${formatFigure(1e6 / perSecond)} µs each`;
}

export async function runMicro(only: RegExp): Promise<void> {
  const directory = join(repositoryRoot, "bench/micro");
  const names = readdirSync(directory)
    .filter((file) => file.endsWith(".ts"))
    .map((file) => file.slice(0, -".ts".length))
    .filter((name) => only.test(name));
  if (names.length === 0) throw new Error(`no micro benchmark matches ${only.source}`);
  for (const name of names) {
    console.log(`${name}:`);
    const benchmark = (await import(join(directory, `${name}.ts`))) as MicroBenchmark;
    for (const result of await benchmark.run()) console.log(`  ${microLine(result)}`);
  }
}
