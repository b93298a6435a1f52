/**
 * Parses the command line with the grammar of Go's flag package: `--flag=value` or `--flag value`, with one
 * dash or two. A boolean without a value is true. The flags end at `--` or at the first word that is not a
 * flag. If a flag is repeated, the last value wins.
 */

import { splitOnce } from "../../base/go/values.js";
import { withoutCredentials } from "../../base/text/shown-arguments.js";
import { flagSuggestion } from "../../base/text/similar-name.js";
import { ConfigError } from "./config-error.js";
import type { FlagSpec } from "./flag-spec.js";
import type { FlagValues } from "./flag-values.js";

/**
 * The command line is invalid. The message is printed with the usage text and the process exits with status
 * 2.
 */
export class UsageError extends Error {
  override readonly name = "UsageError";
}

export interface ParsedArguments {
  /** True after `--help` or `-h`. Later arguments were not read. */
  readonly help: boolean;
  /** The words after the flags. */
  readonly rest: readonly string[];
}

/** Applies `args` (without the program name) to `values`. Errors: UsageError. */
export function parseArguments(args: readonly string[], values: FlagValues): ParsedArguments {
  const { flags } = values.table;
  let at = 0;
  while (at < args.length) {
    const argument = args[at]!;
    if (argument.length < 2 || !argument.startsWith("-")) break;
    at++;
    if (argument === "--") break;
    const body = argument.replace(/^--?/, "");
    if (/^[-=]/.test(body)) throw new UsageError(`bad flag syntax: ${argument}`);
    const [name, inlineValue] = splitOnce(body, "=");
    const spec = flags.get(name);
    if (spec === undefined) {
      if (name === "help" || name === "h") return { help: true, rest: [] };
      const suggestion = flagSuggestion(name, flags.keys());
      throw new UsageError(`flag provided but not defined: -${name}${suggestion}`);
    }
    if (spec.kind === "bool" || spec.kind === "ignored") {
      setFlag(values, spec, inlineValue ?? "true");
      continue;
    }
    if (inlineValue === undefined && at >= args.length) {
      throw new UsageError(`flag needs an argument: -${name}`);
    }
    setFlag(values, spec, inlineValue ?? args[at++]!);
  }
  return { help: false, rest: args.slice(at) };
}

function setFlag(values: FlagValues, spec: FlagSpec, text: string): void {
  try {
    values.set(spec.name, text);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    const place = spec.kind === "bool" ? "boolean value" : "value";
    const target = spec.kind === "bool" ? `-${spec.name}` : `flag -${spec.name}`;
    const shown = JSON.stringify(withoutCredentials(text));
    throw new UsageError(`invalid ${place} ${shown} for ${target}: ${error.message}`);
  }
}
