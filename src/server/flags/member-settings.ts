/** The values of a member's flags while they are collected from the command line, the environment or a file. */

import { isDeepStrictEqual } from "node:util";
import type { FlagSpec } from "../../base/flags/flag-spec.js";
import { FlagValues } from "../../base/flags/flag-values.js";
import { GoValueError } from "../../base/go/values.js";
import type { LogFields, LogLevel } from "../../base/logger.js";
import { hasReplacement, notUtf8Text } from "../../base/text/given-text.js";
import { ConfigError } from "./config-error.js";
import { type FeatureGates, inertGatesIn, parseFeatureGates } from "./feature-gates.js";
import type { FlagTable } from "./flag-table.js";
import { parseServerUrls, type ServerUrl } from "./urls.js";

/** A log line that must wait until the log is configured. */
export interface Notice {
  readonly level: Extract<LogLevel, "info" | "warn">;
  readonly message: string;
  readonly fields: LogFields;
}

export class MemberSettings extends FlagValues {
  /** Warnings about settings that are accepted, and mean something else than a user may expect. */
  readonly advice: Notice[] = [];

  constructor(readonly table: FlagTable) {
    super(table.settings);
  }

  override trySet(name: string, text: string): string | undefined {
    if (hasReplacement(text)) this.advise(notUtf8Text, { flag: `--${name}` });
    const { kind } = this.spec(name);
    // An empty list of URLs means "not set", as in etcd, so that scripts can pass an empty variable.
    if (kind === "urls" && text === "") return void this.given.add(name);
    return kind === "featureGates" ? this.tryAddGates(name, text) : super.trySet(name, text);
  }

  /** As in etcd, the values of --feature-gates add up. */
  private tryAddGates(name: string, text: string): string | undefined {
    const reason = super.trySet(name, `${this.get(name, "featureGates")},${text}`);
    if (reason !== undefined) return reason;
    for (const fields of inertGatesIn(text))
      this.advise("feature gate is accepted but has no effect", fields);
    return undefined;
  }

  /** Sets a flag of the kind `strings`. */
  setList(name: string, items: readonly string[]): void {
    this.given.add(name);
    this.values.set(name, items);
  }

  /** True if the flag has its default value, set or not. */
  isDefault(name: string): boolean {
    return !this.values.has(name) || isDeepStrictEqual(this.values.get(name), this.defaultOf(name));
  }

  /** Returns the flags that were set, sorted by name. */
  givenFlags(): readonly FlagSpec[] {
    return [...this.given].sort().map((name) => this.spec(name));
  }

  /** The texts are etcd's where it has the warning too. */
  advise(message: string, fields: LogFields = {}): void {
    this.advice.push({ level: "warn", message, fields });
  }

  urls(name: string): readonly ServerUrl[] {
    return this.get(name, "urls");
  }

  features(): FeatureGates {
    return parseFeatureGates(this.get("feature-gates", "featureGates"));
  }

  /** Errors: GoValueError with the words of Go's flag package. */
  protected override parse(spec: FlagSpec, text: string): unknown {
    try {
      return parseMemberKind(spec, text) ?? super.parse(spec, text);
    } catch (error) {
      if (error instanceof ConfigError) throw new GoValueError(error.message);
      if (!(error instanceof GoValueError)) throw error;
      throw new GoValueError(error.isOutOfRange ? "value out of range" : "parse error");
    }
  }
}

/** Returns undefined for a kind that a member reads as a command does. Errors: ConfigError. */
function parseMemberKind({ kind, choices }: FlagSpec, text: string): unknown {
  switch (kind) {
    case "choice":
      if (!choices!.includes(text)) throw new ConfigError("invalid value");
      return text;
    case "strings":
      // Unlike in a command, the last of repeated lists wins.
      return splitList(text);
    case "urls":
      return text === "" ? [] : uniqueUrls(text);
    case "origins":
      if (text === "" || text === "*") return splitList(text);
      return uniqueUrls(withDefaultPorts(text)).map((url) => url.text);
    case "featureGates":
      // The text stays, because the next value adds to it.
      parseFeatureGates(text);
      return text;
    default:
      return undefined;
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
