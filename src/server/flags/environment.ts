/**
 * Reads flags from the environment: `ETCD_NAME=…` sets `--name`. Like etcd, a member does not start if the command line sets
 * the flag too, even to the same value.
 */
import { carriageReturnText } from "../../base/text/given-text.js";
import { hidden, withoutCredentials } from "../../base/text/shown-arguments.js";
import { ConfigError } from "./config-error.js";
import { environmentName, type FlagTable } from "./flag-table.js";
import type { FlagValues, Notice } from "./flag-values.js";

export type Environment = Readonly<Record<string, string | undefined>>;

/** They choose what the program does, so only the command line can give them. */
const actions = ["version", "check-config"];

/** The flag of each variable that a member reads. */
export function variablesOf({ flags }: FlagTable): ReadonlyMap<string, string> {
  const names = [...flags.keys()].filter((name) => !actions.includes(name));
  return new Map(names.map((name) => [environmentName(name), name]));
}

/** Returns the variables, even empty ones, whose flag is also on the command line. */
export function shadowedVariables(environment: Environment, values: FlagValues): readonly string[] {
  const shadowed = values.givenNames().map(environmentName);
  return shadowed.filter((variable) => environment[variable] !== undefined);
}

/**
 * Applies the environment to `values` and returns what to log about it. Values that may contain a password
 * are not logged. `refuse` gets the error of each wrong value.
 */
export function applyEnvironment(
  environment: Environment,
  values: FlagValues,
  refuse: (error: ConfigError) => void,
): readonly Notice[] {
  const notices: Notice[] = [];
  const variables = variablesOf(values.table);
  for (const variable of Object.keys(environment).sort()) {
    const text = environment[variable];
    if (!variable.startsWith("ETCD_") || text === undefined || text === "") continue;
    const name = variables.get(variable);
    if (name === undefined) {
      notices.push({
        level: "warn",
        message: "unrecognized environment variable",
        fields: { "environment-variable": variable },
      });
      continue;
    }
    const error = setFromVariable(values, name, variable, text);
    if (error !== undefined) refuse(error);
    if (text.endsWith("\r")) values.advise(carriageReturnText, { "environment-variable": variable });
    const shown = values.table.flags.get(name)!.isSecret === true ? hidden : withoutCredentials(text);
    notices.push({
      level: "info",
      message: "recognized and used environment variable",
      fields: { "variable-name": variable, "variable-value": shown },
    });
  }
  return notices;
}

function setFromVariable(
  values: FlagValues,
  name: string,
  variable: string,
  text: string,
): ConfigError | undefined {
  try {
    values.set(name, text);
    return undefined;
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    const hint = text.endsWith("\r") ? ` (${carriageReturnText})` : "";
    return new ConfigError(
      `invalid value ${JSON.stringify(withoutCredentials(text))} for ${variable}: ${error.message}${hint}`,
    );
  }
}
