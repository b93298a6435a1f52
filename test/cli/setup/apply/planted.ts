import { readFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";
import { expect } from "vitest";
import type { nextStep } from "../../../../src/cli/setup/apply/next-step.js";
import { repositoryRoot } from "../../../support/processes/server-binary.js";

/** The real decision, with one text of its source replaced. */
export async function planted(file: string, right: string, wrong: string): Promise<typeof nextStep> {
  const folder = join(repositoryRoot, "src/cli/setup/apply");
  const source = readFileSync(join(folder, file), "utf8");
  expect(source).toContain(right);
  const load = ({ path }: { path: string }) =>
    path === join(folder, file)
      ? { contents: source.replace(right, wrong), loader: "ts" as const }
      : undefined;
  const { outputFiles } = await build({
    ...{
      entryPoints: [join(folder, "next-step.ts")],
      bundle: true,
      platform: "node",
      format: "cjs",
      write: false,
    },
    plugins: [{ name: "plant", setup: (bundler) => bundler.onLoad({ filter: /\.ts$/ }, load) }],
  });
  const module = { exports: {} as { nextStep: typeof nextStep } };
  new Function("module", "require", outputFiles![0]!.text)(module, process.getBuiltinModule);
  return module.exports.nextStep;
}
