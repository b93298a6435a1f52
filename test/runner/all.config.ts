/**
 * The tests of both levels; quick.config.ts and rest.config.ts select one. The files take turns in a few processes and share the loaded
 * sources, which saves a second of CPU time for each file. test/support/vitest/each-file.ts keeps them independent.
 */
import { readFileSync } from "node:fs";
import { defineConfig } from "vitest/config";
import { BaseSequencer, type TestSpecification } from "vitest/node";
import all from "../../vitest.config.js";

/**
 * The tests in these folders build packages, simulate, or run whole scenarios. They start early, because the other cores would wait for
 * one that came last.
 */
const longest = /\/test\/(?:packaging|sim|cluster-test)\//;

/** A file with modules of its own drops the shared ones. So all such files run before those are loaded. */
function rankOf(path: string): number {
  if (readFileSync(path, "utf8").includes("/own-modules.js")) return 0;
  return longest.test(path) ? 1 : 2;
}

class FileOrder extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const ranks = new Map(files.map((file) => [file, rankOf(file.moduleId)]));
    return (await super.sort(files)).sort((a, b) => ranks.get(a)! - ranks.get(b)!);
  }
}

export default defineConfig({
  ...all,
  test: {
    ...all.test,
    isolate: false,
    unstubEnvs: true,
    sequence: { sequencer: FileOrder },
  },
});
