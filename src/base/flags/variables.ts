/** Flags in the environment: `ETCD_DATA_DIR` sets `--data-dir` of a member, and `ETCDCTL_USER` sets `--user` of a command. */
import type { FlagSpec } from "./flag-spec.js";

export type Environment = Readonly<Record<string, string | undefined>>;
type Prefix = "ETCD_" | "ETCDCTL_";

/** The error for a flag that the environment sets too. The text is etcd's, with its second bracket, because operators search for it. */
export const shadowedMessage =
  "conflicting environment variable is shadowed by corresponding command-line flag (either unset environment variable or disable flag))";

/** Shells and Docker keep the CR of a Windows line end in a variable. As in etcd, it is a part of the value. */
export const carriageReturnText =
  "environment variable ends with a carriage return; save the environment file with Unix line ends (LF)";

export function variableName(prefix: Prefix, flagName: string): string {
  return prefix + flagName.toUpperCase().replaceAll("-", "_");
}

/** Returns each flag by the name of its variable. */
export function byVariable(prefix: Prefix, specs: readonly FlagSpec[]): ReadonlyMap<string, FlagSpec> {
  return new Map(specs.map((spec) => [variableName(prefix, spec.name), spec]));
}

/** Returns the name and the value of each variable that has the prefix, sorted by name. */
export function variablesWith(prefix: Prefix, environment: Environment): readonly [string, string][] {
  const names = Object.keys(environment).filter((name) => name.startsWith(prefix));
  return names.sort().flatMap((name) => (environment[name] === undefined ? [] : [[name, environment[name]]]));
}
