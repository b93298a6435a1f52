/**
 * Applies the settings of a configuration file. Its keys are flag names, plus sections for TLS, sockets and discovery. Like
 * etcd, this ignores the case of keys and passes over unknown ones, so that files for other versions of etcd work.
 */

import type { FlagSpec } from "../../base/flags/flag-spec.js";
import { hidden, withoutCredentials } from "../../base/text/shown-arguments.js";
import { similarName } from "../../base/text/similar-name.js";
import { ConfigError } from "./config-error.js";
import type { FlagTable } from "./flag-table.js";
import type { MemberSettings, Notice } from "./member-settings.js";

/** The setting for each key. */
type Keys = Readonly<Record<string, string>>;

const commonSecurityKeys = [
  "cert-file",
  "key-file",
  "client-cert-file",
  "client-key-file",
  "client-cert-auth",
  "trusted-ca-file",
  "auto-tls",
];

/** The flags of both sides differ only in how their names begin. */
function securityKeys(side: "client" | "peer"): Keys {
  const prefix = side === "peer" ? "peer-" : "";
  return {
    ...Object.fromEntries(commonSecurityKeys.map((key) => [key, prefix + key])),
    "client-crl-file": `${side}-crl-file`,
    "allowed-cn": `${side}-cert-allowed-cn`,
    "allowed-hostname": `${side}-cert-allowed-hostname`,
    "skip-client-san-verification": `${side}-skip-client-san-verification`,
  };
}

/** Flags that have no meaning in a file. Old sample files of etcd have `discovery-fallback: proxy`. */
const commandLineOnly = new Set(["config-file", "version", "check-config", "discovery-fallback"]);

function topLevelKeys({ flags }: FlagTable): Keys {
  const names = flags
    .filter(({ name, kind }) => kind !== "ignored" && !commandLineOnly.has(name))
    .map(({ name }) => name);
  return Object.fromEntries(names.map((name) => [name, name]));
}

/** Sections by their path. */
const sections: ReadonlyMap<string, Keys> = new Map([
  ["client-transport-security", securityKeys("client")],
  ["peer-transport-security", securityKeys("peer")],
  ["socket-options", { "reuse-port": "socket-reuse-port", "reuse-address": "socket-reuse-address" }],
  ["discovery-config", { token: "discovery-token" }],
  [
    "discovery-config.client",
    {
      endpoints: "discovery-endpoints",
      "dial-timeout": "discovery-dial-timeout",
      "request-timeout": "discovery-request-timeout",
      "keepalive-time": "discovery-keepalive-time",
      "keepalive-timeout": "discovery-keepalive-timeout",
    },
  ],
  [
    "discovery-config.client.secure",
    {
      cert: "discovery-cert",
      key: "discovery-key",
      cacert: "discovery-cacert",
      "insecure-transport": "discovery-insecure-transport",
      "insecure-skip-tls-verify": "discovery-insecure-skip-tls-verify",
    },
  ],
  ["discovery-config.client.auth", { username: "discovery-user", password: "discovery-password" }],
]);

/** Applies the content of the file (config-yaml.ts) to `values`. Errors: ConfigError. */
export function applyConfigDocument(content: unknown, values: MemberSettings): readonly Notice[] {
  if (content !== null) return applySection("", content, values);
  return [{ level: "warn", message: "the configuration file has no settings; using defaults", fields: {} }];
}

/** `path` is "" for the top level. */
function applySection(path: string, content: unknown, values: MemberSettings): readonly Notice[] {
  if (content === null) return [];
  if (!isMapping(content)) {
    throw new ConfigError(
      path === "" ? "the configuration file is not a mapping of settings" : `invalid ${path}`,
    );
  }
  const keys = sections.get(path) ?? topLevelKeys(values.table);
  const notices: Notice[] = [];
  // If keys differ only in case, etcd uses the last one in this order, which is the one in lower case.
  for (const written of Object.keys(content).sort()) {
    const key = written.toLowerCase();
    const fullKey = path === "" ? key : `${path}.${key}`;
    if (sections.has(fullKey)) notices.push(...applySection(fullKey, content[written], values));
    else if (Object.hasOwn(keys, key)) applyKey(fullKey, keys[key]!, content[written], values);
    else notices.push(unknownKey(path, keys, written));
  }
  return notices;
}

function applyKey(shownKey: string, setting: string, value: unknown, values: MemberSettings): void {
  const spec = values.spec(setting);
  if (value === null) return;
  if (Array.isArray(value)) {
    if (!value.every((item) => item instanceof ConfigScalar)) throw invalidValue(shownKey);
    const items = value.map((item) => withSetting(shownKey, spec, item, () => textOf(item)));
    // An item of a list may contain a comma, for example the common name "Example, Inc.".
    if (spec.kind === "strings") values.setList(setting, items);
    else set(values, setting, items.join(","));
    return;
  }
  if (!(value instanceof ConfigScalar)) throw invalidValue(shownKey);
  withSetting(shownKey, spec, value, () => {
    const text = commandLineText(spec, value);
    // etcd's sample files have empty choices, which mean the default.
    if (spec.kind !== "choice" || text !== "") set(values, setting, text);
  });
}

/** Errors: ConfigError with only the reason. */
function set(values: MemberSettings, setting: string, text: string): void {
  const reason = values.trySet(setting, text);
  if (reason !== undefined) throw new ConfigError(reason);
}

/** Adds the setting to the message of an error. */
function withSetting<Result>(
  shownKey: string,
  spec: FlagSpec,
  { text }: ConfigScalar,
  run: () => Result,
): Result {
  try {
    return run();
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    const shown = spec.isSecret === true ? hidden : JSON.stringify(withoutCredentials(text));
    throw new ConfigError(`invalid value ${shown} for ${shownKey}: ${error.message}`);
  }
}

function invalidValue(shownKey: string): ConfigError {
  return new ConfigError(`invalid value for ${shownKey} in the configuration file`);
}

function isMapping(value: unknown): value is Readonly<Record<string, unknown>> {
  return (
    typeof value === "object" && value !== null && !Array.isArray(value) && !(value instanceof ConfigScalar)
  );
}

function unknownKey(path: string, keys: Keys, written: string): Notice {
  const prefix = path === "" ? "" : `${path}.`;
  const subsections = [...sections.keys()].filter((name) => name.startsWith(prefix));
  const similar = similarName(`${prefix}${written}`, [
    ...Object.keys(keys).map((key) => `${prefix}${key}`),
    ...subsections,
  ]);
  return {
    level: "warn",
    message: "ignoring an unknown setting in the configuration file",
    fields: { "config-file-key": `${prefix}${written}`, "did-you-mean": similar },
  };
}

/** A value in the file that is neither a list nor a mapping. */
export class ConfigScalar {
  constructor(
    /** The value in YAML 1.2: a text, a number or a boolean. */
    readonly value: unknown,
    /** The text in the file, without quotes. */
    readonly text: string,
    /** True without quotes and without a tag. etcd reads only such texts as numbers and booleans. */
    readonly isPlain: boolean,
  ) {}
}

const booleans: ReadonlyMap<string, string> = new Map([
  ...["y", "Y", "yes", "Yes", "YES", "on", "On", "ON"].map((text) => [text, "true"] as const),
  ...["n", "N", "no", "No", "NO", "off", "Off", "OFF"].map((text) => [text, "false"] as const),
]);

/**
 * Returns the value as it would be written on the command line. etcd's parser follows YAML 1.1, where `yes` is a boolean,
 * `10_000` is a number and `010` is 8. Errors: ConfigError. */
function commandLineText(spec: FlagSpec, scalar: ConfigScalar): string {
  const { text, isPlain } = scalar;
  switch (spec.kind) {
    case "bool":
      return (isPlain ? booleans.get(text) : undefined) ?? text;
    case "int":
    case "uint":
    case "uint32":
      return (isPlain ? integerText(text) : undefined) ?? text;
    case "duration": {
      const nanoseconds = integerText(text);
      return nanoseconds === undefined ? text : `${nanoseconds}ns`;
    }
    default:
      return textOf(scalar);
  }
}

/** Returns undefined if `text` is not a whole number. 1e4 and 50.0 are whole numbers too. */
function integerText(text: string): string | undefined {
  if (!/^[-+.\d]/.test(text)) return undefined;
  const digits = text.replaceAll("_", "");
  if (/^[-+]?(0[0-7]*|[1-9]\d*|0x[\da-f]+|0o[0-7]+|0b[01]+)$/i.test(digits)) return digits.replace("+", "");
  if (!/^[-+]?(\.\d+|\d+(\.\d*)?)(e[-+]?\d+)?$/i.test(digits)) return undefined;
  const value = Number(digits);
  return Number.isSafeInteger(value) ? String(value) : undefined;
}

/** Texts such as 1.10 are refused, because a parser can read them as the number 1.1. etcd refuses all numbers. */
function textOf({ value, text }: ConfigScalar): string {
  if (typeof value === "string") return value;
  if (String(value) === text) return text;
  throw new ConfigError("YAML does not read this as a text; put it in quotes");
}
