/**
 * What a failed call of LevelDB means. LevelDB has two kinds of errors, as texts: `IO error: <file>: <reason of the
 * system>` and `Corruption: <reason>`. Neither proves damage: it calls a missing file corruption too, and a table that is
 * cut short an "Invalid argument". So damage is only what fails a checksum, and a manifest that was read and is
 * malformed. Everything else is a refusal, whatever its text, because the texts of the system differ between C libraries.
 */
import { type RefusalError, StoreError, storeError } from "../../../base/etcd/errors.js";
import { refusal } from "../../refusal.js";
import { damagedStore } from "../damage.js";
import { findDamagedTable } from "./table-check.js";

/** The store can be closed between two slices, at shutdown or to be replaced by a snapshot. */
const closedCodes: ReadonlySet<string | undefined> = new Set([
  "LEVEL_DATABASE_NOT_OPEN",
  "LEVEL_ITERATOR_NOT_OPEN",
  "LEVEL_SNAPSHOT_NOT_OPEN",
]);

/** LevelDB's own text for a lock in this process, and that of every system for a lock in another one. */
const heldLock = /already held by process|Resource temporarily unavailable/;

/** An open verifies only the manifest, which LevelDB also calls the descriptor. */
const garbledManifest = /^Corruption: (?:.*checksum mismatch|no \S+ entry in descriptor|bad record length)/;

/** The error of an attempt to open the database in `directory`. */
export function openFailure(directory: string, error: unknown): Error {
  const cause = (error as { readonly cause?: unknown }).cause ?? error;
  const text = textOf(cause);
  if (codeOf(cause) === "LEVEL_LOCKED" && heldLock.test(text)) {
    return new StoreError({
      code: "Other",
      status: "FailedPrecondition",
      text: `revision store ${directory} is in use by another process, or already open in this one (${text})`,
    });
  }
  if (garbledManifest.test(text)) return damagedStore(directory, `its manifest: ${text}`);
  return levelRefusal(directory, text);
}

/**
 * The error of a read or write in the open database `directory`. If the content of a table may be the reason, all tables
 * are read; `tables` returns LevelDB's list of them. This blocks the event loop, but the member cannot continue if a table
 * is damaged.
 */
export function useFailure(directory: string, error: unknown, tables: () => string): Error {
  if (closedCodes.has(codeOf(error))) return storeError("Stopped");
  const text = textOf(error);
  if (!/^Corruption: |: Invalid argument$/.test(text)) return levelRefusal(directory, text);
  try {
    const damage = findDamagedTable(directory, tables());
    if (damage !== undefined) return damagedStore(directory, damage);
  } catch (reason) {
    return refusal(`revision store ${directory}`, reason);
  }
  return levelRefusal(directory, text);
}

function levelRefusal(directory: string, text: string): RefusalError {
  return refusal(`revision store ${directory}`, `LevelDB reports "${text}"`);
}

function codeOf(error: unknown): string | undefined {
  return (error as { readonly code?: string }).code;
}

function textOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
