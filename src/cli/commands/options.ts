/** `options`: lists the global flags, which the help text of a command omits. */

import { flagUsages } from "../../base/flags/usages.js";
import type { CommandSpec } from "../command.js";
import { globalFlags } from "../global-flags.js";

export const optionsCommand: CommandSpec = {
  use: "options",
  async run({ host }) {
    host.out(`The following options can be passed to any command:\n\n${flagUsages(globalFlags)}`);
  },
};
