import { assert } from "../assert.js";
import { GoValueError, parseBool, parseDurationMs, parseInteger } from "../go/values.js";
import { clampedNumber } from "../protobuf/protowire.js";
import type { FlagKind, FlagSpec } from "./flag-spec.js";

/** The values of the declared flags. Each text is checked when it is set, so that the error can name its source. */
export class FlagValues {
  protected readonly values = new Map<string, unknown>();
  protected readonly given = new Set<string>();

  /** Of two flags with one name, the first one counts. */
  constructor(readonly specs: readonly FlagSpec[]) {}

  spec(name: string): FlagSpec {
    const spec = this.specs.find((each) => each.name === name);
    assert(spec !== undefined, `flag ${name} is declared`);
    return spec;
  }

  /** Sets a flag from text. If the text is no value of the flag, returns the reason. */
  trySet(name: string, text: string): string | undefined {
    try {
      this.values.set(name, this.parse(this.spec(name), text));
      this.given.add(name);
      return undefined;
    } catch (error) {
      if (!(error instanceof GoValueError)) throw error;
      return error.message;
    }
  }

  /** True if the flag was set, even to its default value. */
  isGiven(name: string): boolean {
    return this.given.has(name);
  }

  text(name: string): string {
    return this.get(name, "string", "choice");
  }

  bool(name: string): boolean {
    return this.get(name, "bool");
  }

  int(name: string): bigint {
    return this.get(name, "int", "uint", "uint32");
  }

  /** Like `int`, for a flag that does not distinguish values beyond 2^53. */
  number(name: string): number {
    return clampedNumber(this.int(name));
  }

  durationMs(name: string): number {
    return this.get(name, "duration");
  }

  /** Returns an integer, or a duration in milliseconds. 0 and less stand for the default, as they do in some flags of etcd. */
  positive(name: string): number {
    const value = this.get<bigint | number>(name, "int", "uint", "uint32", "duration");
    return clampedNumber(value > 0 ? value : (this.defaultOf(name) as bigint | number));
  }

  list(name: string): readonly string[] {
    return this.get(name, "strings", "origins");
  }

  /** Errors: GoValueError with the message of Go's strconv or time package. */
  protected parse({ name, kind }: FlagSpec, text: string): unknown {
    switch (kind) {
      case "bool":
        return parseBool(text);
      case "int":
      case "uint":
      case "uint32":
        return parseInteger(text, kind);
      case "duration":
        return parseDurationMs(text);
      case "strings":
        // As in pflag, a repeated flag adds values.
        return [...(this.isGiven(name) ? this.list(name) : []), ...(text === "" ? [] : text.split(","))];
      default:
        return text;
    }
  }

  protected defaultOf(name: string): unknown {
    const spec = this.spec(name);
    return this.parse(spec, spec.defaultText);
  }

  protected get<Value>(name: string, ...kinds: readonly FlagKind[]): Value {
    assert(kinds.includes(this.spec(name).kind), `flag ${name} has the kind ${kinds[0]}`);
    return (this.values.get(name) ?? this.defaultOf(name)) as Value;
  }
}
