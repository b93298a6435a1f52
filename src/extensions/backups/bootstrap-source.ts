/** The backups as a cluster sees them before its bootstrap. */
import { statSync } from "node:fs";
import { restoreMember } from "../../server/data-dir/restore-member.js";
import type { RestorableState } from "../../server/data-dir/stored-backups.js";
import { nodeClock } from "../../server/process/node-clock.js";
import { EtcdFile, sha256Bytes } from "../../storage/etcd/etcd-file.js";
import { SnapshotError } from "../../storage/etcd/snapshot-error.js";
import { positionOf } from "../../storage/etcd/snapshot-position.js";
import { Catalog } from "./catalog.js";
import { parseLocation, restorableSeriesOf } from "./choose-series.js";
import { LogEndsEarly } from "./find-state.js";
import { findRestore, hasBackups, type RestoreOptions } from "./restore.js";
import { openArchive } from "./storage/open-archive.js";

interface StateOptions extends RestoreOptions {
  /** The value of --restore-accept-revision. */
  readonly acceptedRevision?: string | undefined;
}

/** `from`: as for `snapshot restore`. `backupDir`: where the new cluster will save; "" if nowhere. */
export async function newestState(
  from: string,
  backupDir: string,
  options: StateOptions,
): Promise<RestorableState> {
  const isFile = statSync(from, { throwIfNoEntry: false })?.isFile();
  const state = isFile ? stateOfFile(from) : await stateOfBackups(from, options);
  if (await isOutdated(state, from, backupDir))
    throw new SnapshotError(
      `--backup-dir has a later state than ${from}; restore from ${backupDir}, or choose another --backup-dir`,
    );
  return state;
}

/** The accepted revision counts only if the log breaks off there. So a flag that stays cannot drop the writes of a later cluster. */
async function stateOfBackups(from: string, options: StateOptions): Promise<RestorableState> {
  const { acceptedRevision } = options;
  try {
    const found = await findRestore(
      from,
      { kind: "newest" },
      { ...options, readsObjects: Boolean(acceptedRevision) },
    );
    return { ...found, restore: (flags) => found.restore(flags).catch(adviseMember) };
  } catch (error) {
    if (!(error instanceof LogEndsEarly) || String(error.last.revision) !== acceptedRevision)
      adviseMember(error);
    const { revision } = error.last;
    const found = await findRestore(from, { kind: "revision", revision }, options);
    return { ...found, ...error.last, id: `${found.id} up to revision ${revision}` };
  }
}

function adviseMember(error: unknown): never {
  if (!(error instanceof LogEndsEarly)) throw error;
  throw new SnapshotError(
    `${error.problem}. To accept the loss of the later writes, start all with --restore-accept-revision=${error.last.revision} ` +
      '(with the Helm chart: add the key "accept-revision" with that number to the Secret)',
  );
}

function stateOfFile(path: string): RestorableState {
  const file = new EtcdFile(path);
  try {
    const { revision } = positionOf(file);
    const hash = Buffer.from(file.read(file.sizeBytes - sha256Bytes, sha256Bytes)).toString("hex");
    return {
      id: `snapshot ${hash}`,
      revision,
      timeMs: statSync(path).mtimeMs,
      restore: (flags) => restoreMember(async () => new EtcdFile(path), flags),
    };
  } finally {
    file.close();
  }
}

/** The flag stays while a cluster runs. When that cluster is lost, a restore from there would drop its later writes. */
async function isOutdated(state: RestorableState, from: string, backupDir: string): Promise<boolean> {
  if (backupDir === "" || backupDir === from || !(await hasBackups(backupDir))) return false;
  using archive = await openArchive(backupDir);
  const all = await restorableSeriesOf(await new Catalog(archive).list(nodeClock.nowMs()), archive);
  // The operator has preferred the chosen series to those that ran beside it.
  const laterMs = parseLocation(from).directory === backupDir ? state.timeMs : 0;
  return all.some(({ revision, sinceMs }) => revision > state.revision && sinceMs >= laterMs);
}

/** Implements `StoredBackups.savers`. */
export async function saversOf(backupDir: string): Promise<readonly string[]> {
  using archive = await openArchive(backupDir);
  const all = await new Catalog(archive).list(nodeClock.nowMs());
  return all.every(({ dataIds }) => dataIds.length > 0) ? all.flatMap(({ dataIds }) => dataIds) : [];
}
