/** The description of a flag. The tables are in table/, with one file per group of the help text. */

export type FlagKind =
  | "string"
  | "bool"
  /** Signed 64-bit integer. */
  | "int"
  /** Unsigned 64-bit integer. */
  | "uint"
  | "uint32"
  /** A duration in Go's notation: "1m30s", "100ms". Stored in milliseconds. */
  | "duration"
  /** Comma-separated strings in the given order. */
  | "strings"
  /** Comma-separated URLs, sorted and without duplicates. */
  | "urls"
  /** `*`, or comma-separated origin URLs. */
  | "origins"
  | "choice"
  /** `Name=true,Name=false`. */
  | "featureGates"
  /** A flag of etcd 2 or older. It is accepted with or without a value, and ignored. */
  | "ignored";

export interface FlagSpec {
  readonly name: string;
  readonly kind: FlagKind;
  /** The default value as it would be written on the command line. */
  readonly defaultText: string;
  /** The description in the help text, one line. */
  readonly help: string;
  /** The reason why the flag has no effect here. Setting such a flag logs a warning. */
  readonly noEffect?: string;
  /** etcd's own text for that warning, if there is one. */
  readonly notice?: string;
  readonly choices?: readonly string[];
  /** True: the value may contain a password or a token, so neither the log nor the process list shows it. */
  readonly isSecret?: boolean;
}

export interface FlagGroup {
  readonly title: string;
  readonly flags: readonly FlagSpec[];
}

/** Describes a flag that has an effect. */
export function flag(name: string, kind: FlagKind, defaultText: string, help: string): FlagSpec {
  return { name, kind, defaultText, help };
}

/** Describes a flag whose value is a login. */
export function secretFlag(name: string, help: string): FlagSpec {
  return { ...flag(name, "string", "", help), isSecret: true };
}

/** Describes a flag with a fixed set of values. */
export function choiceFlag(
  name: string,
  choices: readonly string[],
  defaultText: string,
  help: string,
): FlagSpec {
  return { name, kind: "choice", choices, defaultText, help };
}

/** Describes a flag that is accepted but has no effect, with the reason. */
export function inertFlag(name: string, kind: FlagKind, defaultText: string, noEffect: string): FlagSpec {
  return { name, kind, defaultText, help: `Accepted for compatibility: ${noEffect}.`, noEffect };
}
