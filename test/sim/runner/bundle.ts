/** Bundles the simulator into one JavaScript file. It runs twice as fast as with a loader that transforms each import. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { build } from "esbuild";

export interface Bundle {
  readonly path: string;
  remove(): Promise<void>;
}

/** `program`: its file below test/sim. */
export async function bundleWorker(program: string): Promise<Bundle> {
  const outDir = await mkdtemp(join(tmpdir(), "quorate-sim-"));
  await build({
    entryPoints: [join(import.meta.dirname, "..", program)],
    outfile: join(outDir, "worker.mjs"),
    // Packages must be in the bundle, because Node.js finds none from a temporary directory.
    bundle: true,
    platform: "node",
    format: "esm",
    target: "node26",
    logLevel: "error",
    // CommonJS packages call `require` for the modules of Node.js.
    banner: {
      js: 'import { createRequire } from "node:module";\nconst require = createRequire(import.meta.url);',
    },
  });
  return { path: join(outDir, "worker.mjs"), remove: () => rm(outDir, { recursive: true, force: true }) };
}
