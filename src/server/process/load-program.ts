/**
 * Runs a bundled program, the server or the commands, with the V8 code cache that the build wrote (`build/bundle-code.mjs`,
 * `build/bundle-used-code.mjs`). The cache saves the server 130 of 380 ms of CPU time per start on a busy machine. It is used
 * only by the release of Node.js that wrote it. V8 rejects it if other flags are set. In both cases V8 compiles the program.
 */
import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { Script } from "node:vm";

/** `bundleFile` lies beside the program. Returns what the program exports. */
export function loadProgram<Exports>(bundleFile: string, require: NodeJS.Require): Exports {
  const directory = dirname(bundleFile);
  const filename = join(directory, "program.js");
  const codeFile = join(directory, `program-${process.version}-${process.arch}.code`);
  const cachedData = existsSync(codeFile) ? readFileSync(codeFile) : undefined;
  const script = new Script(readFileSync(filename, "utf8"), { filename, cachedData });
  const program = script.runInThisContext() as (require: NodeJS.Require, bundleFile: string) => Exports;
  return program(require, bundleFile);
}
