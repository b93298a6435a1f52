/** Reads the log of `snapshot restore`, by its fields. */
import { escapeControls } from "../../../base/text/printed-text.js";
import { HostError } from "./session.js";
import type { PreparedRestore } from "./state.js";

interface RestoreReport extends PreparedRestore {
  /** The time of the restored state; undefined for a snapshot file. */
  readonly time: string | undefined;
}

type LogRecord = Readonly<Record<string, unknown>>;

/** Errors: HostError. */
export function readRestoreReport(log: string, nowMs: number): RestoreReport {
  const records = log.split("\n").flatMap(recordIn);
  const revision = Number(records.findLast((record) => "revision" in record)?.revision);
  if (!Number.isSafeInteger(revision)) throw new HostError(`the restore names no revision:\n${log}`, false);
  const timeMs = Date.parse(
    String(records.findLast((record) => "revision" in record && "time" in record)?.time),
  );
  const warnings = records
    .filter(({ level }) => level === "warn")
    .map(({ level, ts, caller, msg, ...fields }) => {
      const details = Object.entries(fields).map(([name, value]) => `${name}: ${value}`);
      return escapeControls([msg, ...details].join("; "));
    });
  if (Number.isNaN(timeMs)) return { revision, time: undefined, ageMs: undefined, warnings };
  return { revision, time: new Date(timeMs).toISOString(), ageMs: nowMs - timeMs, warnings };
}

/** The summary to print before any member stops. `runningRevision`: 0 if no member runs. */
export function restoredText({ revision, time, warnings }: RestoreReport, runningRevision: number): string {
  const later =
    runningRevision > revision ? `; it lacks the running members' revisions up to ${runningRevision}` : "";
  const state = `The restored state has revision ${revision}${time === undefined ? "" : `, of ${time}`}${later}.`;
  return [state, ...warnings.map((warning) => `Warning: ${warning}`)].join("\n");
}

/** Throws the failure of a restore, without the lines of its log that are no problem. */
export function withoutProgress(error: Error): never {
  const lines = error.message.split("\n").filter((line) => recordIn(line)[0]?.level !== "info");
  error.message = lines.join("\n");
  throw error;
}

function recordIn(line: string): readonly LogRecord[] {
  try {
    return line.startsWith("{") ? [JSON.parse(line)] : [];
  } catch {
    return [];
  }
}
