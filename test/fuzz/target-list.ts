import { readdirSync } from "node:fs";
import { join, parse } from "node:path";
import type { FuzzTarget } from "./target.js";

export const targetsDirectory = join(import.meta.dirname, "targets");

/** Each file in targets/ exports one `target`. */
export const targetNames: readonly string[] = readdirSync(targetsDirectory).map((file) => parse(file).name);

export async function loadTarget(name: string): Promise<FuzzTarget> {
  return (await import(join(targetsDirectory, `${name}.ts`))).target;
}
