/** Turns the command line and the environment into a result: a member to run, a text to print, or an error. */
import { createReadStream } from "node:fs";
import { buffer } from "node:stream/consumers";
import { limits } from "../../base/limits.js";
import type { Extension } from "../extension.js";
import { programs } from "../programs.js";
import { buildServerConfig } from "./build-config.js";
import { ConfigError } from "./config-error.js";
import { applyConfigDocument, decodeConfigText } from "./config-file.js";
import type { ConfigDocument } from "./config-yaml.js";
import { applyEnvironment, type Environment, shadowedVariable } from "./environment.js";
import { FlagTable } from "./flag-table.js";
import { FlagValues, type Notice } from "./flag-values.js";
import { parseArguments, UsageError } from "./parse-arguments.js";
import type { ServerConfig } from "./server-config.js";

export type LoadedConfig =
  | { readonly kind: "run"; readonly config: ServerConfig; readonly notices: readonly Notice[] }
  | { readonly kind: "help" }
  | { readonly kind: "version" }
  /** The command line is invalid. Print the message with the usage text and exit with status 2. */
  | { readonly kind: "usageError"; readonly message: string }
  /** An environment variable and a flag set the same. Log `shadowedMessage` and exit with status 1. */
  | { readonly kind: "shadowedVariable"; readonly variable: string }
  /** The settings are invalid. Log the message and exit with status 1. */
  | { readonly kind: "invalid"; readonly message: string; readonly notices: readonly Notice[] };

interface LoadSources {
  /** The arguments without the names of the interpreter and the program. */
  readonly args: readonly string[];
  readonly environment: Environment;
  /** See `BuildContext`. */
  readonly defaultHost: string | undefined;
  readonly extensions: readonly Extension[];
}

export async function loadConfig(sources: LoadSources): Promise<LoadedConfig> {
  const { extensions, defaultHost } = sources;
  const flags = new FlagTable(extensions);
  const values = new FlagValues(flags);
  const notices: Notice[] = [];
  try {
    const { help, rest } = parseArguments(sources.args, values);
    if (help) return { kind: "help" };
    if (rest.length > 0) {
      const text = `${JSON.stringify(rest[0])} is not a valid flag`;
      const names = programs.map(({ name }) => JSON.stringify(name)).join(" and ");
      throw new ConfigError(`${text}, and no command: these are ${names}`);
    }
    if (values.bool("version")) return { kind: "version" };
    const path = values.text("config-file") || sources.environment.ETCD_CONFIG_FILE || "";
    const shadowed = path === "" ? shadowedVariable(sources.environment, values) : undefined;
    if (shadowed !== undefined) return { kind: "shadowedVariable", variable: shadowed };
    const effective = path === "" ? values : new FlagValues(flags);
    if (path === "") notices.push(...applyEnvironment(sources.environment, values));
    else notices.push(...(await applyConfigFile(path, effective)));
    notices.push(...inertNotices(effective));
    const context = { fromFile: path !== "", defaultHost, extensions };
    // They may explain why the settings are invalid.
    notices.push(...effective.advice.splice(0));
    const config = buildServerConfig(effective, context);
    notices.push(...effective.advice);
    return { kind: "run", config, notices };
  } catch (error) {
    if (error instanceof UsageError) return { kind: "usageError", message: error.message };
    if (error instanceof ConfigError) return { kind: "invalid", message: error.message, notices };
    throw error;
  }
}

async function applyConfigFile(path: string, values: FlagValues): Promise<readonly Notice[]> {
  let bytes: Buffer;
  try {
    // Reads one byte more than the limit. The file may be a pipe, whose size is unknown.
    bytes = await buffer(createReadStream(path, { end: limits.configFileBytesMax }));
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw new ConfigError(`open ${path}: ${code === "ENOENT" ? "no such file or directory" : code}`);
  }
  if (bytes.length > limits.configFileBytesMax) {
    const mib = limits.configFileBytesMax / 2 ** 20;
    throw new ConfigError(`${path}: the file is larger than ${mib} MiB, so it is not a configuration file`);
  }
  const loaded: Notice = {
    level: "info",
    message:
      "loaded server configuration, other configuration command line flags and environment variables will be ignored if provided",
    fields: { path },
  };
  const { content, notices } = await parseConfigFile(path, bytes);
  return [loaded, ...notices, ...applyConfigDocument(content, values)];
}

async function parseConfigFile(path: string, bytes: Buffer): Promise<ConfigDocument> {
  const { parseConfigYaml } = await import("./config-yaml.js");
  try {
    return parseConfigYaml(decodeConfigText(bytes));
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    throw new ConfigError(`${path}: ${error.message}`);
  }
}

function inertNotices(values: FlagValues): readonly Notice[] {
  const notices: Notice[] = [];
  for (const name of values.givenNames()) {
    const { noEffect: reason, notice } = values.table.settings.get(name)!;
    if (reason === undefined) continue;
    notices.push({
      level: "warn",
      message: notice ?? "flag is accepted but has no effect",
      fields: { flag: `--${name}`, reason },
    });
  }
  return notices;
}
