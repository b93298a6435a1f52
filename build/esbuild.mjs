/** The settings of esbuild that the bundles for Node.js share, and the list of the packages that they contain. */
import { dirname } from "node:path";
import { build as buildWithEsbuild } from "esbuild";
import { packageOf } from "./package-of.mjs";

export const common = {
  absWorkingDir: dirname(import.meta.dirname),
  bundle: true,
  platform: "node",
  target: "node26",
  // Names are not minified, so stack traces are readable even without the source map.
  sourcemap: true,
  logLevel: "warning",
};

/** Keeps names and short lines for stack traces, but saves a third of the size. */
export const compact = { minifyWhitespace: true, lineLimit: 120 };

/** The packages that the bundles contain, as paths below `node_modules`. `packaging/` copies their licences, and lists them in the SBOM. */
export const packages = new Set();

/** Runs esbuild, and adds to `packages`. */
export async function build(options) {
  const result = await buildWithEsbuild({ ...options, metafile: true });
  const names = Object.values(result.metafile.outputs)
    .flatMap(({ inputs }) => Object.entries(inputs))
    .filter(([, { bytesInOutput }]) => bytesInOutput > 0)
    .flatMap(([input]) => packageOf(input) ?? []);
  for (const name of names) packages.add(name);
  return result;
}
