/** Which test files a run has, and how many of them run at once. A test mostly waits, because each new pod waits for DNS. */
import { readdirSync, readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";

const folder = join(import.meta.dirname, "..");
const boundsPauses = (source: string): boolean => source.includes("expectNoGap(");

const selections = {
  all: () => true,
  short: (source: string) => source.includes("[short]"),
  pauses: boundsPauses,
  operations: (source: string) => !boundsPauses(source),
};

export type ChartPart = keyof typeof selections;

export function chartFiles(part: ChartPart): string[] {
  return readdirSync(folder)
    .filter(
      (name) => name.endsWith(".check.ts") && selections[part](readFileSync(join(folder, name), "utf8")),
    )
    .map((name) => `test/packaging/chart/${name}`);
}

/** A file needs a core to meet the target for pauses. The short form has a wider bound. */
export function filesAtOnce(part: ChartPart): number {
  return part === "short" || part === "operations" ? 4 : availableParallelism();
}
