/** `help [command]`: the same as `[command] --help`. */

import { switchFlag } from "../../base/flags/flag-spec.js";
import type { CommandSpec } from "../command.js";
import { CliExit, ExitCode } from "../failure.js";
import { findCommand } from "../find-command.js";
import { helpText, usageText } from "../help.js";
import type { ProgramName } from "../host.js";

/** `rootCommand`: that of index.ts, which loads this file. */
export const helpCommand = (rootCommand: (program: ProgramName) => CommandSpec): CommandSpec => ({
  use: "help [command]",
  flags: [switchFlag("all", "list all commands")],
  async run({ host, flags, positional }) {
    const root = rootCommand(host.program);
    const path = await findCommand(root, positional);
    if (path.entry === undefined && positional.length > 0) {
      const topic = positional.map((word) => `\`${word}\``).join(" ");
      host.error(`Unknown help topic [${topic}]\n${usageText(path)}`);
      throw new CliExit(ExitCode.Error);
    }
    host.out(helpText(path, { listsAll: flags.bool("all") }));
  },
});
