/** Declares flags, parses them like Go's pflag package, and lists them for the help text. etcdctl and the proxies use it. */
import { flagSuggestion } from "../text/similar-name.js";
import {
  formatDurationMs,
  type IntegerType,
  parseBool,
  parseDurationMs,
  parseInteger,
  splitOnce,
} from "./values.js";

interface FlagBase {
  readonly name: string;
  /** A single letter, for `-w json`. */
  readonly short?: string;
  readonly usage: string;
  /** All values that the flag accepts, for the completion of a shell. Default: any. */
  readonly values?: readonly string[];
  readonly isRequired?: boolean;
  /** True: the value may contain a password or a token, so the process list does not show it. */
  readonly isSecret?: boolean;
}

export type FlagSpec = FlagBase &
  (
    | { readonly kind: "string"; readonly default: string }
    | { readonly kind: "bool"; readonly default: boolean }
    | { readonly kind: IntegerType; readonly default: bigint }
    /** A duration in Go's notation. The value is in milliseconds. */
    | { readonly kind: "duration"; readonly default: number }
    /** Comma-separated values. Repeating the flag adds values. */
    | { readonly kind: "strings"; readonly default: readonly string[] }
  );

/** Without `initial`, the default is empty. */
export function textFlag(name: string, usage: string, initial = ""): FlagSpec {
  return { name, kind: "string", default: initial, usage };
}

export function secretFlag(name: string, usage: string): FlagSpec {
  return { ...textFlag(name, usage), isSecret: true };
}

/** `usage` is the text without "(required)". */
export function requiredFlag(name: string, usage: string): FlagSpec {
  return { ...textFlag(name, `${usage} (required)`), isRequired: true };
}

/** Without `initial`, it is false. */
export function switchFlag(name: string, usage: string, initial = false): FlagSpec {
  return { name, kind: "bool", default: initial, usage };
}

export function intFlag(name: string, usage: string, initial = 0n): FlagSpec {
  return { name, kind: "int", default: initial, usage };
}

export function listFlag(name: string, usage: string, initial: readonly string[] = []): FlagSpec {
  return { name, kind: "strings", default: initial, usage };
}

export function durationFlag(name: string, seconds: number, usage: string): FlagSpec {
  return { name, kind: "duration", default: seconds * 1_000, usage };
}

export const helpFlagName = "help";

export function helpFlag(commandName: string): FlagSpec {
  return { ...switchFlag(helpFlagName, `help for ${commandName}`), short: "h" };
}

type FlagValue = string | boolean | bigint | number | readonly string[];

/** The values of the declared flags after reading the command line and the environment. */
export class FlagValues {
  private readonly values = new Map<string, FlagValue>();
  private readonly given = new Set<string>();

  constructor(readonly specs: readonly FlagSpec[]) {}

  /** True if the flag was set on the command line or in the environment. */
  changed(name: string): boolean {
    return this.given.has(name);
  }

  string(name: string): string {
    return this.read(name, "string") as string;
  }
  bool(name: string): boolean {
    return this.read(name, "bool") as boolean;
  }
  int(name: string): bigint {
    return this.read(name, "int", "uint", "uint32") as bigint;
  }
  durationMs(name: string): number {
    return this.read(name, "duration") as number;
  }
  strings(name: string): readonly string[] {
    return this.read(name, "strings") as readonly string[];
  }

  /** Sets a flag from text. Errors: Error with the message of Go's strconv or time package. */
  set(spec: FlagSpec, text: string): void {
    this.values.set(spec.name, this.parse(spec, text));
    this.given.add(spec.name);
  }

  private parse(spec: FlagSpec, text: string): FlagValue {
    switch (spec.kind) {
      case "string":
        return text;
      case "bool":
        return parseBool(text);
      case "int":
      case "uint":
      case "uint32":
        return parseInteger(text, spec.kind);
      case "duration":
        return parseDurationMs(text);
      case "strings": {
        const before = this.given.has(spec.name) ? this.strings(spec.name) : [];
        return text === "" ? before : [...before, ...text.split(",")];
      }
    }
  }

  private read(name: string, ...kinds: readonly FlagSpec["kind"][]): FlagValue {
    const spec = this.specs.find((candidate) => candidate.name === name);
    if (spec === undefined || !kinds.includes(spec.kind))
      throw new TypeError(`no ${kinds[0]} flag ${name} is declared`);
    return this.values.get(name) ?? spec.default;
  }
}

/** The command line is invalid. The message is printed with the usage of the command. */
export class FlagError extends Error {
  override readonly name = "FlagError";
}

export interface ParsedArguments {
  readonly flags: FlagValues;
  /** The arguments that are not flags, in order. */
  readonly positional: readonly string[];
  /** Number of positional arguments before `--`. Undefined if there is no `--`. */
  readonly beforeDashes: number | undefined;
}

/** Parses flags at any position until `--`. Errors: FlagError. */
export function parseArguments(specs: readonly FlagSpec[], argv: readonly string[]): ParsedArguments {
  const flags = new FlagValues(specs);
  const positional: string[] = [];
  let beforeDashes: number | undefined;
  let at = 0;
  const next = (): string | undefined => argv[at++];
  for (let argument = next(); argument !== undefined; argument = next()) {
    if (argument === "--") {
      beforeDashes = positional.length;
      for (const rest of argv.slice(at)) positional.push(rest);
      break;
    }
    if (argument.startsWith("--")) parseLong(flags, argument, next);
    else if (argument.startsWith("-") && argument.length > 1) parseShort(flags, argument.slice(1), next);
    else positional.push(argument);
  }
  return { flags, positional, beforeDashes };
}

/** Errors: FlagError with cobra's text if a required flag is missing. */
export function checkRequired(flags: FlagValues): void {
  const missing = flags.specs.filter(({ name, isRequired }) => isRequired === true && !flags.changed(name));
  if (missing.length === 0) return;
  const names = missing.map(({ name }) => JSON.stringify(name)).sort();
  throw new FlagError(`required flag(s) ${names.join(", ")} not set`);
}

function parseLong(flags: FlagValues, argument: string, next: () => string | undefined): void {
  const [name, given] = splitOnce(argument.slice(2), "=");
  if (name === "" || name.startsWith("-")) throw new FlagError(`bad flag syntax: ${argument}`);
  const spec = flags.specs.find((candidate) => candidate.name === name);
  if (spec === undefined) {
    const names = flags.specs.map((known) => known.name);
    throw new FlagError(`unknown flag: --${name}${flagSuggestion(name, names)}`);
  }
  const value = given ?? (spec.kind === "bool" ? "true" : next());
  if (value === undefined) throw new FlagError(`flag needs an argument: --${name}`);
  assign(flags, spec, value);
}

/** Parses short flags: "w", "wjson", "w=json", or several booleans such as "ih". */
function parseShort(flags: FlagValues, letters: string, next: () => string | undefined): void {
  for (let rest = letters; rest !== ""; rest = rest.slice(1)) {
    const spec = flags.specs.find((candidate) => candidate.short === rest[0]);
    if (spec === undefined) throw new FlagError(`unknown shorthand flag: '${rest[0]}' in -${rest}`);
    if (spec.kind === "bool" && rest[1] !== "=") {
      assign(flags, spec, "true");
      continue;
    }
    let value: string | undefined;
    if (rest.length > 2 && rest[1] === "=") value = rest.slice(2);
    else value = rest.length > 1 ? rest.slice(1) : next();
    if (value === undefined) throw new FlagError(`flag needs an argument: '${rest[0]}' in -${rest}`);
    assign(flags, spec, value);
    return;
  }
}

function assign(flags: FlagValues, spec: FlagSpec, text: string): void {
  try {
    flags.set(spec, text);
  } catch (error) {
    const name = spec.short === undefined ? `--${spec.name}` : `-${spec.short}, --${spec.name}`;
    const cause = error instanceof Error ? error.message : String(error);
    throw new FlagError(`invalid argument ${JSON.stringify(text)} for "${name}" flag: ${cause}`);
  }
}

/** The default as the help text shows it. Empty for the zero value of the flag's type. */
export function defaultValueText(spec: FlagSpec): string {
  switch (spec.kind) {
    case "string":
      return spec.default === "" ? "" : JSON.stringify(spec.default);
    case "bool":
      return spec.default ? "true" : "";
    case "int":
    case "uint":
    case "uint32":
      return spec.default === 0n ? "" : String(spec.default);
    case "duration":
      return spec.default === 0 ? "" : formatDurationMs(spec.default);
    case "strings":
      return spec.default.length === 0 ? "" : `[${spec.default.join(",")}]`;
  }
}

function defaultText(spec: FlagSpec): string {
  const text = defaultValueText(spec);
  return text === "" ? "" : ` (default ${text})`;
}

/** Lists the flags by name, one per line, with their descriptions in one column. */
export function flagUsages(specs: readonly FlagSpec[]): string {
  const sorted = [...specs].sort((a, b) => (a.name < b.name ? -1 : 1));
  const heads = sorted.map((spec) => {
    const short = spec.short === undefined ? "    " : `-${spec.short}, `;
    return `  ${short}--${spec.name}${spec.kind === "bool" ? "" : ` ${spec.kind}`}`;
  });
  const width = Math.max(0, ...heads.map((head) => head.length));
  const lines = sorted.map(
    (spec, row) => `${heads[row]!.padEnd(width)}   ${spec.usage}${defaultText(spec)}\n`,
  );
  return lines.join("");
}

/** The error for a flag that the environment sets too. The text is etcd's, with its second bracket, because operators search for it. */
export const shadowedMessage =
  "conflicting environment variable is shadowed by corresponding command-line flag (either unset environment variable or disable flag))";
