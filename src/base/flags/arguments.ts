/** Reads a command line: `--flag=value` or `--flag value`, until `--`. A boolean without a value is true. */
import { splitOnce } from "../go/values.js";
import { withoutCredentials } from "../text/shown-arguments.js";
import { flagSuggestion } from "../text/similar-name.js";
import { type FlagSpec, standsAlone } from "./flag-spec.js";
import { FlagValues } from "./flag-values.js";

/** What differs between Go's two packages for flags. The texts of the errors are theirs, because scripts match them. */
interface Syntax {
  /** True: one dash begins short flags, such as `-w`. False: it means the same as two. */
  readonly hasShortFlags: boolean;
  /** True: the flags end at the first positional argument. */
  readonly endsAtPositional: boolean;
  unknownText(name: string): string;
  noValueText(name: string): string;
  invalidText(spec: FlagSpec, text: string): string;
}

/** The package flag, with which etcd reads the flags of a member. */
export const goFlag: Syntax = {
  hasShortFlags: false,
  endsAtPositional: true,
  unknownText: (name) => `flag provided but not defined: -${name}`,
  noValueText: (name) => `flag needs an argument: -${name}`,
  invalidText({ name, kind }, text) {
    const shown = JSON.stringify(withoutCredentials(text));
    if (kind === "bool") return `invalid boolean value ${shown} for -${name}`;
    return `invalid value ${shown} for flag -${name}`;
  },
};

/** The package pflag, which etcdctl and etcd's proxies use. */
const pflag: Syntax = {
  hasShortFlags: true,
  endsAtPositional: false,
  unknownText: (name) => `unknown flag: --${name}`,
  noValueText: (name) => `flag needs an argument: --${name}`,
  invalidText({ name, short }, text) {
    const names = short === undefined ? `--${name}` : `-${short}, --${name}`;
    return `invalid argument ${JSON.stringify(text)} for "${names}" flag`;
  },
};

/** The command line is invalid. The message is printed with the usage text. */
export class UsageError extends Error {
  override readonly name = "UsageError";

  constructor(
    message: string,
    /** The name of the flag, if the mistake is that it is not declared. */
    readonly unknownFlag?: string,
  ) {
    super(message);
  }
}

export interface ParsedArguments {
  readonly flags: FlagValues;
  /** The arguments that are not flags, in order. */
  readonly positional: readonly string[];
  /** Number of positional arguments before `--`. Undefined if there is no `--`. */
  readonly beforeDashes: number | undefined;
}

/** Reads the flags of a command or a proxy. Errors: UsageError. */
export function parseArguments(specs: readonly FlagSpec[], args: readonly string[]): ParsedArguments {
  return applyArguments(pflag, specs, args, new FlagValues(specs));
}

/** Applies `args` (without the program name) to `flags`, which may know more settings than `specs`. Errors: UsageError. */
export function applyArguments(
  syntax: Syntax,
  specs: readonly FlagSpec[],
  args: readonly string[],
  flags: FlagValues,
): ParsedArguments {
  const positional: string[] = [];
  let at = 0;
  const next = (): string | undefined => args[at++];
  for (let argument = next(); argument !== undefined; argument = next()) {
    if (argument === "--")
      return { flags, positional: positional.concat(args.slice(at)), beforeDashes: positional.length };
    if (argument.length < 2 || !argument.startsWith("-")) {
      if (syntax.endsAtPositional) return { flags, positional: args.slice(at - 1), beforeDashes: undefined };
      positional.push(argument);
      continue;
    }
    const isShort = syntax.hasShortFlags && !argument.startsWith("--");
    const given = isShort ? shortFlags(argument, specs, next) : [longFlag(syntax, argument, specs, next)];
    for (const [spec, text] of given) {
      const reason = flags.trySet(spec.name, text);
      if (reason !== undefined) throw new UsageError(`${syntax.invalidText(spec, text)}: ${reason}`);
    }
  }
  return { flags, positional, beforeDashes: undefined };
}

type Assignment = readonly [spec: FlagSpec, text: string];
type NextArgument = () => string | undefined;

function longFlag(
  syntax: Syntax,
  argument: string,
  specs: readonly FlagSpec[],
  next: NextArgument,
): Assignment {
  const [name, inline] = splitOnce(argument.replace(/^--?/, ""), "=");
  if (name === "" || name.startsWith("-")) throw new UsageError(`bad flag syntax: ${argument}`);
  const spec = specs.find((each) => each.name === name);
  if (spec === undefined) {
    const names = specs.map((each) => each.name);
    throw new UsageError(syntax.unknownText(name) + flagSuggestion(name, names), name);
  }
  const text = inline ?? (standsAlone(spec) ? "true" : next());
  if (text === undefined) throw new UsageError(syntax.noValueText(name));
  return [spec, text];
}

/** Reads "-w json", "-wjson", "-w=json", or several booleans such as "-ih". */
function* shortFlags(argument: string, specs: readonly FlagSpec[], next: NextArgument): Iterable<Assignment> {
  for (let rest = argument.slice(1); rest !== ""; rest = rest.slice(1)) {
    const spec = specs.find((each) => each.short === rest[0]);
    if (spec === undefined) throw new UsageError(`unknown shorthand flag: '${rest[0]}' in -${rest}`);
    if (standsAlone(spec) && rest[1] !== "=") {
      yield [spec, "true"];
      continue;
    }
    const text = rest.length > 1 ? rest.slice(1).replace(/^=(?=.)/s, "") : next();
    if (text === undefined) throw new UsageError(`flag needs an argument: '${rest[0]}' in -${rest}`);
    yield [spec, text];
    return;
  }
}

/** Errors: UsageError with cobra's text if a required flag is missing. */
export function checkRequired(values: FlagValues): void {
  const missing = values.specs.filter(({ name, isRequired }) => isRequired === true && !values.isGiven(name));
  if (missing.length === 0) return;
  const names = missing.map(({ name }) => JSON.stringify(name)).sort();
  throw new UsageError(`required flag(s) ${names.join(", ")} not set`);
}
