/**
 * `npm run chart-test`: installs the chart with Helm at a real API server, and runs its pods under runc. Needs root.
 *
 * The arguments are Vitest's: `-- -t "two volumes"` runs one test. QUORATE_PACKAGES names a folder that has the image and the chart already.
 */
import { spawnSync } from "node:child_process";
import { run } from "../support/made-once.js";
import { repositoryRoot } from "../support/server-binary.js";
import { makeTempDir } from "../support/temp-dir.js";
import { isolatedTests } from "./rig/isolate.js";

const built = await makeTempDir("chart-packages");
try {
  const given = process.env.QUORATE_PACKAGES;
  const build = ["packaging/main.mjs", "--large", `--output=${built.path}`, "image", "chart"];
  if (given === undefined) await run(process.execPath, build, repositoryRoot);
  const [program, ...args] = await isolatedTests(given ?? built.path, process.argv.slice(2));
  process.exitCode = spawnSync(program, args, { stdio: "inherit" }).status ?? 1;
} finally {
  await built.remove();
}
