/** Reads a member's flags from the environment. Like etcd, it does not start if the command line sets the flag too, even to the same value. */
import type { FlagSpec } from "../../base/flags/flag-spec.js";
import {
  byVariable,
  carriageReturnText,
  type Environment,
  variablesWith,
} from "../../base/flags/variables.js";
import { hidden, withoutCredentials } from "../../base/text/shown-arguments.js";
import { ConfigError } from "./config-error.js";
import type { FlagTable } from "./flag-table.js";
import type { MemberSettings, Notice } from "./member-settings.js";

/** They choose what the program does, so only the command line can give them. */
const actions = ["version", "check-config"];

/** The flag of each variable that a member reads. */
export function variablesOf({ flags }: FlagTable): ReadonlyMap<string, FlagSpec> {
  const settable = flags.filter(({ name }) => !actions.includes(name));
  return byVariable("ETCD_", settable);
}

/** Returns the variables, even empty ones, whose flag is also on the command line. */
export function shadowedVariables(environment: Environment, values: MemberSettings): readonly string[] {
  const shadowed = byVariable("ETCD_", values.givenFlags());
  return [...shadowed.keys()].filter((variable) => environment[variable] !== undefined);
}

/**
 * Applies the environment to `values` and returns what to log about it. Values that may contain a password
 * are not logged. `refuse` gets the error of each wrong value.
 */
export function applyEnvironment(
  environment: Environment,
  values: MemberSettings,
  refuse: (error: ConfigError) => void,
): readonly Notice[] {
  const specs = variablesOf(values.table);
  const variables = variablesWith("ETCD_", environment).filter(([, text]) => text !== "");
  return variables.map(([variable, text]): Notice => {
    const spec = specs.get(variable);
    const fields = { "environment-variable": variable };
    if (spec === undefined) return { level: "warn", message: "unrecognized environment variable", fields };
    const reason = values.trySet(spec.name, text);
    const shown = spec.isSecret === true ? hidden : withoutCredentials(text);
    const hint = text.endsWith("\r") ? ` (${carriageReturnText})` : "";
    if (reason !== undefined)
      refuse(new ConfigError(`invalid value ${JSON.stringify(shown)} for ${variable}: ${reason}${hint}`));
    if (hint !== "") values.advise(carriageReturnText, fields);
    return {
      level: "info",
      message: "recognized and used environment variable",
      fields: { "variable-name": variable, "variable-value": shown },
    };
  });
}
