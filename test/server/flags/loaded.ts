/** Loads a configuration from flags and the environment, as a member does at its start. */
import type { Environment } from "../../../src/base/flags/variables.js";
import { type LoadedConfig, loadConfig } from "../../../src/server/flags/load-config.js";
import type { ServerConfig } from "../../../src/server/flags/server-config.js";

export function load(args: readonly string[], environment: Environment = {}): Promise<LoadedConfig> {
  return loadConfig({ args, environment, defaultHost: "192.0.2.7", extensions: [] });
}

export async function configOf(
  args: readonly string[],
  environment: Environment = {},
): Promise<ServerConfig> {
  const loaded = await load(args, environment);
  if (loaded.kind !== "run") throw new Error(JSON.stringify(loaded));
  return loaded.config;
}

export async function mistakeOf(args: readonly string[], environment: Environment = {}): Promise<string> {
  const loaded = await load(args, environment);
  if (loaded.kind !== "invalid") throw new Error(JSON.stringify(loaded.kind));
  return loaded.message;
}

export async function warningsOf(
  args: readonly string[],
  environment: Environment = {},
): Promise<readonly string[]> {
  const loaded = await load(args, environment);
  if (loaded.kind !== "run") throw new Error(JSON.stringify(loaded));
  return loaded.notices
    .filter(({ level }) => level === "warn")
    .map(({ message, fields }) => `${message} ${JSON.stringify(fields)}`);
}
