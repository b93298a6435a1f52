/** Entry point of `etcd …` and `quorate server …`. Each way to start loads only what it needs. */
import { existsSync, realpathSync } from "node:fs";

import { nameProcess, shownArguments } from "../base/text/shown-arguments.js";
import { versionText } from "./process/version-text.js";
import { programs } from "./programs.js";

/** Runs the server. `args` are its flags, without the names of interpreter and program. */
export async function main(args: readonly string[]): Promise<void> {
  if (args.length === 1 && (args[0] === "--version" || args[0] === "-version")) {
    process.stdout.write(versionText());
    return;
  }
  const program = programs.find(({ name }) => name === args[0]);
  const flags = program ? await program.flags() : (await import("./run-server.js")).memberFlags();
  const shown = shownArguments(args, flags);
  if (process.env.QUORATE_ARGV0 === "quorate") nameProcess("quorate", ["server", ...shown]);
  else nameProcess("etcd", shown);
  if (program !== undefined) return program.run(args.slice(1));
  // Not by the parser, so that a check also reports a command line that it refuses.
  const has = (flag: RegExp): boolean => args.some((argument) => flag.test(argument));
  if (has(/^--?check-config(?:=(?:1|t|true))?$/i) && !has(/^--?(?:h|help|version)$/))
    return (await import("./check/run-check.js")).runCheck(args);
  const { runServer } = await import("./run-server.js");
  await runServer(args);
}

/** Loads the entry point for programs that embed a member (src/embedded/). */
export function embedding(): Promise<typeof import("./embed.js")> {
  return import("./embed.js");
}

// In a worker thread, the name need not be that of a file.
const startedFile = process.argv[1] ?? "";
if (existsSync(startedFile) && realpathSync(startedFile) === import.meta.filename) {
  void main(process.argv.slice(2));
}
