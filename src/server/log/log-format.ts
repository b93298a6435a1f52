/**
 * The two formats of a log line. A field that cannot be written as JSON never makes logging fail. Messages and fields have names that
 * others have chosen, so no control character reaches the log.
 */
import { limits } from "../../base/limits.js";
import type { LogFields, LogLevel } from "../../base/logger.js";
import { escapeControls } from "../../base/text/printed-text.js";
import { WallTime } from "../../base/wall-time.js";

export interface LogLine {
  readonly level: LogLevel;
  readonly timestamp: string;
  readonly caller: string;
  readonly message: string;
  readonly fields: LogFields | undefined;
}

/** `{"level":"info","ts":"…","caller":"…","msg":"…",…fields}` and a newline. */
export function formatJsonLine(line: LogLine): string {
  const caller = JSON.stringify(line.caller);
  const message = JSON.stringify(line.message);
  const head = `{"level":"${line.level}","ts":"${line.timestamp}","caller":${caller},"msg":${message}`;
  return `${escapeControls(head + fieldsText(line.fields, ",", ":", ","))}}\n`;
}

/** Time, level, caller, message and the fields as JSON, separated by tabs. */
export function formatConsoleLine(line: LogLine): string {
  const head = `${line.timestamp}\t${line.level}\t${line.caller}\t${escapeControls(line.message)}`;
  const fields = escapeControls(fieldsText(line.fields, "", ": ", ", "));
  return fields === "" ? `${head}\n` : `${head}\t{${fields}}\n`;
}

function fieldsText(fields: LogFields | undefined, before: string, colon: string, comma: string): string {
  if (fields === undefined) return "";
  let text = "";
  for (const key of Object.keys(fields)) {
    const value = fields[key];
    if (value === undefined) continue;
    text += `${text === "" ? before : comma}${JSON.stringify(key)}${colon}${valueText(value)}`;
  }
  return text;
}

function valueText(value: unknown): string {
  if (typeof value === "bigint") return String(value);
  if (typeof value === "number" && !Number.isFinite(value)) return `"${value}"`;
  try {
    return JSON.stringify(value, innerValue) ?? `"${typeof value}"`;
  } catch (error) {
    return JSON.stringify(`not loggable: ${(error as Error).message}`);
  }
}

function innerValue(_key: string, value: unknown): unknown {
  if (typeof value === "bigint") return value.toString();
  const shown = value instanceof Error ? value.message : value;
  const isLong = typeof shown === "string" && shown.length > limits.logTextCharactersMax;
  return isLong ? `${shown.slice(0, limits.logTextCharactersMax)}…` : shown;
}

const driftMsMax = 2;

/** Timestamps with microseconds. */
export class LogTimestamps {
  private readonly time = new WallTime(driftMsMax);
  private second = Number.NaN;
  private secondText = "";

  /** The current time as "2006-01-02T15:04:05.999999Z". */
  now(): string {
    return this.format((this.time.originMs() + performance.now()) * 1_000);
  }

  /** `epochMicros` is in microseconds since the Unix epoch. */
  format(epochMicros: number): string {
    const micros = Math.floor(epochMicros);
    const second = Math.floor(micros / 1_000_000);
    if (second !== this.second) {
      this.second = second;
      this.secondText = new Date(second * 1_000).toISOString().slice(0, 20);
    }
    return `${this.secondText}${String(micros - second * 1_000_000).padStart(6, "0")}Z`;
  }
}
