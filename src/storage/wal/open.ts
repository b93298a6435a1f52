/** Creates the Raft log of a new member, and opens an existing one. */
import { mkdir, readdir, rm } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import type { Index } from "../../base/brand.js";
import { DamageError, RefusalError } from "../../base/etcd/errors.js";
import { limits } from "../../base/limits.js";
import type { DurableLog, RecoveredLog } from "../../core/ports/durable-log.js";
import { emptyConfState, type HardState } from "../../core/raft/types.js";
import {
  directoryMode,
  ignoreMissing,
  makeDirectory,
  removedOnFailure,
  renameDurably,
  syncDirectory,
} from "../directory.js";
import { unusableLog } from "./damage.js";
import { LogWriter } from "./log-writer.js";
import { type LogEnd, LogReplay } from "./replay.js";
import { readSegment, SegmentFile } from "./segment-file.js";
import { newestRun, type SegmentRef, segmentRef, sortedSegments } from "./segment-name.js";
import { logCaller, Wal, type WalDeps } from "./wal.js";

interface CreateOptions {
  /** Opaque bytes (etcdserverpb.Metadata), repeated at the start of every segment. */
  readonly metadata: Uint8Array;
  /** The size of a new segment: `limits.walSegmentBytes`, less in tests. */
  readonly segmentBytes: number;
}

interface OpenOptions {
  /**
   * The store holds everything up to this index durably. If it is still a promise, the files are already read, but
   * nothing is changed before it resolves.
   */
  readonly fromIndex: Index | Promise<Index>;
  readonly segmentBytes: number;
}

interface OpenedWal {
  readonly recovered: RecoveredLog;
  readonly log: DurableLog;
}

/** True if `directory` holds a log. A creation that was cut short by a crash leaves none. */
export async function walExists(directory: string): Promise<boolean> {
  return sortedSegments((await readdir(directory).catch(ignoreMissing)) ?? []).length > 0;
}

/**
 * Creates a log in `directory`, which must not exist or be empty. Missing parents are created. The log is built in a
 * temporary directory and then renamed, so that it appears complete or not at all. The caller makes sure that no
 * other process uses the directory.
 */
export async function createWal(
  directory: string,
  options: CreateOptions,
  deps: WalDeps,
): Promise<OpenedWal> {
  const path = resolve(directory);
  const building = `${path}.tmp`;
  makeDirectory(dirname(path));
  // On a full disk, the space of the first segment would be missing at the next attempt.
  return removedOnFailure(building, () => buildWal(path, building, options, deps));
}

const unmovableReasons: Readonly<Record<string, string>> = {
  EBUSY: "is a mount point; use a subdirectory of it, and move any log files there",
  ENOTDIR: "is a symbolic link or a file; name a directory itself",
};

/** A log's directory is created and set aside by a rename. Adds advice to an error which says that `directory` does not allow that. */
export function explainUnmovable(directory: string, error: NodeJS.ErrnoException): Error {
  const reason = unmovableReasons[error.code ?? ""];
  return reason === undefined
    ? error
    : new RefusalError(`--wal-dir ${directory} ${reason}`, { cause: error });
}

async function buildWal(
  path: string,
  building: string,
  { metadata, segmentBytes }: CreateOptions,
  deps: WalDeps,
): Promise<OpenedWal> {
  await rm(building, { recursive: true, force: true });
  await mkdir(building, { mode: directoryMode });
  const first = segmentRef(0, 0);
  const { bytes, chain } = LogWriter.firstWrite(metadata);
  const filledBytes = Math.min(segmentBytes, limits.walFirstFillBytes);
  const file = await SegmentFile.create(join(building, first.name), segmentBytes);
  await file.fill(0, filledBytes);
  await file.write([bytes], 0);
  await file.sync();
  await syncDirectory(building);
  await renameDurably(building, path).catch(async (error) => {
    await file.close();
    throw explainUnmovable(path, error);
  });
  deps.logger.info(logCaller, "created the Raft log", { path });
  const hardState: HardState = { term: 0, vote: 0n, commit: 0 };
  const writer = new LogWriter({
    metadata,
    segmentBytes,
    segments: [first],
    snapshotRecord: { index: 0, segment: first },
    offsetBytes: bytes.length,
    filledBytes,
    chain,
    hardState,
    lastIndex: 0,
  });
  const recovered = {
    metadata,
    hardState,
    entries: [],
    snapshotRecord: { index: 0, term: 0, confState: emptyConfState },
  };
  return { recovered, log: new Wal({ directory: path, segmentBytes, writer, file }, deps) };
}

/**
 * Opens the log in `directory`: reads and verifies all of it, and truncates an incomplete last write (tail.ts). Syncs
 * what was recovered, because it may have been only in the page cache. Errors: DamageError, or the error of the system; then
 * nothing was changed.
 */
export async function openWal(directory: string, options: OpenOptions, deps: WalDeps): Promise<OpenedWal> {
  const { fromIndex, segmentBytes } = options;
  const path = resolve(directory);
  const names = await readdir(path);
  const segments = sortedSegments(names);
  const run = newestRun(segments);
  const { recovered, end } = await replayFiles(path, run, fromIndex);
  for (const name of names) if (/^[0-9]+\.tmp$/.test(name)) await rm(join(path, name), { force: true });
  const last = run.at(-1)!;
  const file = await SegmentFile.open(join(path, last.name));
  const filledBytes = await repairTail(path, last, file, end, segmentBytes, deps);
  await syncDirectory(path);
  const writer = new LogWriter({
    metadata: recovered.metadata,
    segmentBytes,
    segments,
    snapshotRecord: { index: recovered.snapshotRecord.index, segment: end.snapshotSegment },
    offsetBytes: end.offsetBytes,
    filledBytes,
    chain: end.chain,
    hardState: end.hardState,
    lastIndex: end.lastIndex,
  });
  return { recovered, log: new Wal({ directory: path, segmentBytes, writer, file }, deps) };
}

/**
 * Reads the log in `directory` and changes nothing. For a member whose store can not be opened. Errors as `openWal`.
 */
export async function readWal(directory: string): Promise<RecoveredLog> {
  const path = resolve(directory);
  const run = newestRun(sortedSegments(await readdir(path)));
  // Every snapshot record counts, because there is no store that could lag behind it.
  return (await replayFiles(path, run, Number.MAX_SAFE_INTEGER)).recovered;
}

async function replayFiles(path: string, run: readonly SegmentRef[], fromIndex: Index | Promise<Index>) {
  if (run.length === 0) throw unusableLog(`no segment in ${path}`);
  let replay: LogReplay | undefined;
  try {
    for (const ref of run) {
      const bytes = await readSegment(join(path, ref.name));
      replay ??= new LogReplay(await fromIndex);
      replay.read({ ref, bytes, isLast: ref === run.at(-1) });
    }
    return replay!.finish();
  } catch (error) {
    if (error instanceof DamageError) throw new DamageError(`${path}: ${error.message}`);
    throw error;
  }
}

/**
 * Removes an incomplete last write, extends the segment to its full size, and syncs it. Returns how far its space is
 * allocated.
 */
async function repairTail(
  path: string,
  last: SegmentRef,
  file: SegmentFile,
  end: LogEnd,
  segmentBytes: number,
  deps: WalDeps,
): Promise<number> {
  const { sizeBytes, placed } = await file.space();
  if (!end.torn && sizeBytes >= segmentBytes) {
    await file.sync();
    return placed ? sizeBytes : end.offsetBytes;
  }
  if (end.torn) {
    const fields = { path: join(path, last.name), offset: end.offsetBytes, lastIndex: end.lastIndex };
    deps.logger.warn(
      logCaller,
      "truncated a write that a crash left incomplete; it was never acknowledged",
      fields,
    );
  }
  await file.cutAt(end.offsetBytes, Math.max(sizeBytes, segmentBytes));
  return end.offsetBytes;
}
