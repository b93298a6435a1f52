import { otherRuntime } from "../other-runtime.js";

/** The oldest release of Node.js that runs quorate, as `engines` in package.json says. npm only warns of an older one. */
const releaseMin = 26;

/**
 * Call it before the program is compiled: an older release would fail there or later, with a stack trace. `bun --bun` and Bun's container
 * image run Bun under the name `node`.
 */
export function exitOnWrongNode(): void {
  const runtime = otherRuntime();
  if (runtime === undefined && Number.parseInt(process.versions.node, 10) >= releaseMin) return;
  process.stderr.write(
    `quorate needs Node.js ${releaseMin} or newer, and ${process.execPath} is ${runtime ?? process.versions.node}.\n`,
  );
  process.exit(1);
}
