/** Builds the configuration of the log. */
import { type LogLevel, logLevels } from "../../base/logger.js";
import { ConfigError, orConfigError } from "./config-error.js";
import type { LogConfig, LogRotation } from "./config-parts.js";
import type { MemberSettings } from "./member-settings.js";

/** Used until the configuration is known, and if it is invalid. */
export const defaultLogConfig: LogConfig = {
  level: "info",
  format: "json",
  outputs: ["stderr"],
  rotation: undefined,
};

/** Errors: ConfigError. */
export function buildLogConfig(values: MemberSettings): LogConfig {
  const logger = values.text("logger");
  if (logger === "capnslog") throw new ConfigError("--logger=capnslog is removed in v3.5");
  if (logger !== "zap") throw new ConfigError(`unknown logger option ${JSON.stringify(logger)}`);
  const listed = [...new Set(values.list("log-outputs"))];
  const given = listed.length === 0 ? ["default"] : listed;
  if (given.length > 1 && given.includes("default")) {
    throw new ConfigError('multi logoutput for "default" is not supported yet');
  }
  const format = values.text("log-format") || defaultLogConfig.format;
  const rotation = values.bool("enable-log-rotation") ? buildRotation(given, values) : undefined;
  if (format !== "json" && format !== "console") {
    throw new ConfigError(`unknown log format: ${format}, supported values json, console`);
  }
  return { level: parseLogLevel(values.text("log-level")), format, outputs: resolveOutputs(given), rotation };
}

/** The systemd journal is stderr too, because systemd collects a service's stderr in its journal. */
function resolveOutputs(given: readonly string[]): readonly string[] {
  if (given.includes("/dev/null")) return [];
  const outputs = given.map((output) =>
    output === "default" || output === "systemd/journal" ? "stderr" : output,
  );
  return [...new Set(outputs)];
}

const rotationKeys = ["maxsize", "maxage", "maxbackups", "localtime", "compress", "filename"];

function buildRotation(outputs: readonly string[], values: MemberSettings): LogRotation {
  const files = outputs.filter((output) => !["default", "stderr", "stdout"].includes(output));
  if (files.length !== 1) {
    throw new ConfigError(
      "--log-outputs requires a single file path when --log-rotate-config-json is defined",
    );
  }
  const fields = parseRotation(values.text("log-rotation-config-json"));
  for (const key of fields.keys())
    if (!rotationKeys.includes(key))
      values.advise("ignoring an unknown setting of the log rotation", { key });
  return {
    sizeBytesMax: (rotationNumber(fields, "maxsize") || 100) * 1024 * 1024,
    ageDaysMax: rotationNumber(fields, "maxage"),
    backupsMax: rotationNumber(fields, "maxbackups"),
    localTime: rotationSwitch(fields, "localtime"),
    compress: rotationSwitch(fields, "compress"),
  };
}

/** Like etcd, this ignores the case of keys, and the key "filename", because `--log-outputs` has the name. */
function parseRotation(json: string): ReadonlyMap<string, unknown> {
  const parsed: unknown = orConfigError("improperly formatted log rotation config", () => JSON.parse(json));
  if (typeof parsed !== "object" || Array.isArray(parsed)) {
    throw new ConfigError("invalid log rotation config: it is not an object");
  }
  return new Map(Object.entries(parsed ?? {}).map(([key, value]) => [key.toLowerCase(), value]));
}

function rotationNumber(fields: ReadonlyMap<string, unknown>, key: string): number {
  const value = fields.get(key) ?? 0;
  if (typeof value !== "number" || !Number.isSafeInteger(value) || value < 0) {
    throw new ConfigError(`invalid log rotation config: ${key} is not a whole number`);
  }
  return value;
}

function rotationSwitch(fields: ReadonlyMap<string, unknown>, key: string): boolean {
  const value = fields.get(key) ?? false;
  if (typeof value !== "boolean") {
    throw new ConfigError(`invalid log rotation config: ${key} is not true or false`);
  }
  return value;
}

/** Like etcd, this ignores the case of letters and also takes "warning". "" is the default. */
function parseLogLevel(text: string): LogLevel {
  const name = text.toLowerCase();
  if (name === "") return defaultLogConfig.level;
  const level = name === "warning" ? "warn" : logLevels.find((known) => known === name);
  if (level !== undefined) return level;
  throw new ConfigError(`unknown log level: ${text}, supported values ${logLevels.join(", ")}`);
}
