/** Runs a bundled program, the server or the commands. In each function, `bundleFile` is the file beside the program that starts it. */
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { Script } from "node:vm";

type Require = (id: string) => object;

export function programFile(bundleFile: string): string {
  return join(dirname(bundleFile), "program.js");
}

/** V8 rejects `cachedData` if its flags differ from those with which it wrote them, and then compiles the program. */
export function compileProgram(bundleFile: string, cachedData?: Buffer): Script {
  const filename = programFile(bundleFile);
  return new Script(readFileSync(filename, "utf8"), { filename, cachedData });
}

/** Returns what the program exports. */
export function runProgram<Exports>(script: Script, bundleFile: string, require: Require): Exports {
  const program = script.runInThisContext() as (require: Require, bundleFile: string) => Exports;
  return program(require, bundleFile);
}
