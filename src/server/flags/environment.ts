/**
 * Reads flags from the environment: `ETCD_NAME=…` sets `--name`. Like etcd, a member does not start if the command line sets
 * the flag too, even to the same value.
 */
import { carriageReturnText } from "../../base/text/given-text.js";
import { hidden, isSecret, withoutCredentials } from "../../base/text/shown-arguments.js";
import { ConfigError } from "./config-error.js";
import { environmentName } from "./flag-table.js";
import type { FlagValues, Notice } from "./flag-values.js";

export type Environment = Readonly<Record<string, string | undefined>>;

/** Returns the first variable, even an empty one, whose flag is also on the command line. */
export function shadowedVariable(environment: Environment, values: FlagValues): string | undefined {
  const shadowed = values.givenNames().map(environmentName);
  return shadowed.find((variable) => environment[variable] !== undefined);
}

/**
 * Applies the environment to `values` and returns what to log about it. Values that may contain a password
 * are not logged. Errors: ConfigError.
 */
export function applyEnvironment(environment: Environment, values: FlagValues): readonly Notice[] {
  const notices: Notice[] = [];
  const variables = new Map([...values.table.flags.keys()].map((name) => [environmentName(name), name]));
  for (const variable of Object.keys(environment).sort()) {
    const text = environment[variable];
    if (!variable.startsWith("ETCD_") || text === undefined || text === "") continue;
    const name = variables.get(variable);
    if (name === undefined || name === "version") {
      notices.push({
        level: "warn",
        message: "unrecognized environment variable",
        fields: { "environment-variable": variable },
      });
      continue;
    }
    setFromVariable(values, name, variable, text);
    if (text.endsWith("\r")) values.advise(carriageReturnText, { "environment-variable": variable });
    const shown = isSecret(name) ? hidden : withoutCredentials(text);
    notices.push({
      level: "info",
      message: "recognized and used environment variable",
      fields: { "variable-name": variable, "variable-value": shown },
    });
  }
  return notices;
}

function setFromVariable(values: FlagValues, name: string, variable: string, text: string): void {
  try {
    values.set(name, text);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    const hint = text.endsWith("\r") ? ` (${carriageReturnText})` : "";
    throw new ConfigError(`invalid value ${JSON.stringify(text)} for ${variable}: ${error.message}${hint}`);
  }
}
