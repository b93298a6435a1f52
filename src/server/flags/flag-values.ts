/**
 * The values of all flags while they are collected from defaults, command line, environment or file. Each
 * text is checked when it is set, so that the error can name its source.
 */

import { isDeepStrictEqual } from "node:util";
import { assert } from "../../base/assert.js";
import { GoValueError, parseBool, parseDurationMs, parseInteger } from "../../base/go/values.js";
import type { LogFields, LogLevel } from "../../base/logger.js";
import { isNotUtf8, notUtf8Text, withReplacements } from "../../base/text/argument-bytes.js";
import { ConfigError } from "./config-error.js";
import { type FeatureGates, inertGatesIn, parseFeatureGates } from "./feature-gates.js";
import type { FlagSpec } from "./flag-spec.js";
import type { FlagTable } from "./flag-table.js";
import { parseServerUrls, type ServerUrl } from "./urls.js";

export type FlagValue = string | boolean | number | readonly string[] | readonly ServerUrl[] | FeatureGates;

/** A log line that must wait until the log is configured. */
export interface Notice {
  readonly level: Extract<LogLevel, "info" | "warn">;
  readonly message: string;
  readonly fields: LogFields;
}

export class FlagValues {
  /** Warnings about settings that are accepted, and mean something else than a user may expect. */
  readonly advice: Notice[] = [];
  private readonly values = new Map<string, FlagValue>();
  private readonly given = new Set<string>();
  /** All values of --feature-gates so far. As in etcd, they add up. */
  private gatesText = "";

  constructor(readonly table: FlagTable) {
    for (const spec of table.settings.values())
      this.values.set(spec.name, parseFlagText(spec, spec.defaultText));
  }

  /** Sets a flag from text. Errors: ConfigError with only the reason; the caller adds the source. */
  set(name: string, given: string): void {
    const spec = this.table.settings.get(name);
    assert(spec !== undefined, `flag ${name} is in the table`);
    const text = isNotUtf8(given) ? this.usable(spec, given) : given;
    this.given.add(name);
    // An empty list of URLs means "not set", as in etcd, so that scripts can pass an empty variable.
    if (spec.kind === "urls" && text === "") return;
    if (spec.kind === "featureGates") this.addGates(spec, text);
    else this.values.set(name, parseFlagText(spec, text));
  }

  /** With U+FFFD, a password would be another one. It keeps its bytes, so that the login is refused before it is sent. */
  private usable({ name, isSecret = false }: FlagSpec, text: string): string {
    const message = isSecret ? "value is not UTF-8; no login with it is possible" : notUtf8Text;
    this.advise(message, { flag: `--${name}` });
    return isSecret ? text : withReplacements(text);
  }

  private addGates(spec: FlagSpec, text: string): void {
    this.gatesText += `,${text}`;
    this.values.set(spec.name, parseFlagText(spec, this.gatesText));
    for (const fields of inertGatesIn(text))
      this.advise("feature gate is accepted but has no effect", fields);
  }

  /** Sets a flag of the kind `strings`. */
  setList(name: string, items: readonly string[]): void {
    this.given.add(name);
    this.values.set(name, items);
  }

  /** True if the flag was set, even to its default value. */
  isGiven(name: string): boolean {
    return this.given.has(name);
  }

  /** True if the flag has its default value, set or not. */
  isDefault(name: string): boolean {
    const spec = this.table.settings.get(name)!;
    return isDeepStrictEqual(this.values.get(name), parseFlagText(spec, spec.defaultText));
  }

  /** Returns the names of all flags that were set, in sorted order. */
  givenNames(): readonly string[] {
    return [...this.given].sort();
  }

  /** The texts are etcd's where it has the warning too. */
  advise(message: string, fields: LogFields = {}): void {
    this.advice.push({ level: "warn", message, fields });
  }

  text(name: string): string {
    return this.get(name, "string") as string;
  }

  bool(name: string): boolean {
    return this.get(name, "boolean") as boolean;
  }

  /** Returns an integer, or a duration in milliseconds. */
  number(name: string): number {
    return this.get(name, "number") as number;
  }

  /** Like `number`. Returns the default if the flag is 0 or less, as etcd does for some flags. */
  positive(name: string): number {
    const value = this.number(name);
    if (value > 0) return value;
    const spec = this.table.settings.get(name)!;
    return parseFlagText(spec, spec.defaultText) as number;
  }

  list(name: string): readonly string[] {
    return this.get(name, "object") as readonly string[];
  }

  urls(name: string): readonly ServerUrl[] {
    return this.get(name, "object") as readonly ServerUrl[];
  }

  features(): FeatureGates {
    return this.get("feature-gates", "object") as FeatureGates;
  }

  private get(name: string, type: "string" | "boolean" | "number" | "object"): FlagValue | undefined {
    const value = this.values.get(name);
    assert(typeof value === type, `flag ${name} has the type ${type}`);
    return value;
  }
}

/** Errors: ConfigError with the words of Go's flag package. */
function parseFlagText(spec: FlagSpec, text: string): FlagValue {
  try {
    return parseKind(spec, text);
  } catch (error) {
    if (!(error instanceof GoValueError)) throw error;
    throw new ConfigError(error.isOutOfRange ? "value out of range" : "parse error");
  }
}

function parseKind(spec: FlagSpec, text: string): FlagValue {
  switch (spec.kind) {
    case "string":
    case "ignored":
      return text;
    case "choice":
      if (!spec.choices!.includes(text)) throw new ConfigError("invalid value");
      return text;
    case "bool":
      return parseBool(text);
    case "int":
    case "uint":
    case "uint32": {
      // No setting distinguishes values beyond 2^53.
      const value = Number(parseInteger(text, spec.kind));
      return Math.max(Number.MIN_SAFE_INTEGER, Math.min(value, Number.MAX_SAFE_INTEGER));
    }
    case "duration":
      return parseDurationMs(text);
    case "strings":
      return splitList(text);
    case "urls":
      return text === "" ? [] : uniqueUrls(text);
    case "origins":
      if (text === "" || text === "*") return splitList(text);
      return uniqueUrls(withDefaultPorts(text)).map((url) => url.text);
    case "featureGates":
      return parseFeatureGates(text);
  }
}

/** Origins are usually written without the default port, which other URLs must have. */
function withDefaultPorts(origins: string): string {
  return origins.replace(
    /\bhttp(s?):\/\/[\w.-]+(?=,|$)/g,
    (origin, secure) => `${origin}:${secure ? 443 : 80}`,
  );
}

function splitList(text: string): readonly string[] {
  return text === "" ? [] : text.split(",").map((item) => item.trim());
}

function uniqueUrls(text: string): readonly ServerUrl[] {
  const urls = parseServerUrls(text.split(","));
  return urls.filter((url, at) => at === 0 || urls[at - 1]!.text !== url.text);
}
