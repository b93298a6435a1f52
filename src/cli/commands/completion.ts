/** `completion`: prints a script with which a shell completes the words of a command line. */

import type { CommandSpec } from "../command.js";
import { completionScripts, type ShellName } from "../completion/scripts.js";
import { cliError } from "../failure.js";
import type { ProgramName } from "../host.js";

const shells = Object.keys(completionScripts) as ShellName[];

export function completionCommand(program: ProgramName): CommandSpec {
  return {
    use: `completion ${shells.join("|")}`,
    firstArguments: shells,
    examples: `  bash, in this shell or for each new one:
    source <(${program} completion bash)
    ${program} completion bash >/etc/bash_completion.d/${program}

  zsh, after "autoload -U compinit; compinit":
    source <(${program} completion zsh)
    ${program} completion zsh >"\${fpath[1]}/_${program}"

  fish:
    ${program} completion fish | source
    ${program} completion fish >~/.config/fish/completions/${program}.fish

  PowerShell:
    ${program} completion powershell | Out-String | Invoke-Expression`,
    async run({ host, positional }) {
      host.out(completionScripts[shellIn(positional, program)](program));
    },
  };
}

function shellIn(positional: readonly string[], program: ProgramName): ShellName {
  if (positional.length !== 1) {
    throw cliError(`accepts 1 arg(s), received ${positional.length}`);
  }
  const shell = shells.find((name) => name === positional[0]);
  if (shell !== undefined) return shell;
  const text = `invalid argument ${JSON.stringify(positional[0])} for "${program} completion"`;
  throw cliError(`${text}: use ${shells.join(", ")}`);
}
