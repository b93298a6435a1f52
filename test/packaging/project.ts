/** Runs commands in folders outside the checkout, as a user of the package does. */
import { join } from "node:path";
import { runToEnd } from "../support/processes/child-process.js";
import { repositoryRoot } from "../support/processes/server-binary.js";

export interface Finished {
  readonly code: number | null;
  readonly output: string;
}

export async function run(cwd: string, command: string, ...args: readonly string[]): Promise<Finished> {
  const options = { cwd };
  const { code, stdout, stderr } = await runToEnd(command, args, options);
  return { code, output: `${stdout}${stderr}` };
}

export async function succeed(cwd: string, command: string, ...args: readonly string[]): Promise<string> {
  const { code, output } = await run(cwd, command, ...args);
  if (code !== 0) throw new Error(`${command} ${args.join(" ")} failed:\n${output}`);
  return output;
}

/** Flags of `npm install`. */
export const quiet = ["--prefer-offline", "--no-audit", "--no-fund"];

export interface PackedPackage {
  /** The packed file. */
  readonly path: string;
  readonly files: readonly { readonly path: string; readonly size: number }[];
}

/** Packs this checkout into a file in `directory`, as it would be published. */
export async function packPackage(directory: string): Promise<PackedPackage> {
  const target = `--pack-destination=${directory}`;
  const output = await succeed(repositoryRoot, "npm", "pack", "--json", "--silent", target);
  const [packed] = JSON.parse(output.slice(output.indexOf("[\n")));
  return { ...packed, path: join(directory, packed.filename) };
}
