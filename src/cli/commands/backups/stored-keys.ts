/**
 * Reads a range of keys from a snapshot file or from backups, without a member. The state is restored into a temporary directory first,
 * because only a replay knows which keys the archived requests have changed. The key index is in memory, and the values stay on disk.
 */

import { inSteps, waitOver } from "../../../base/async/next-turn.js";
import type { Revision } from "../../../base/brand.js";
import type { KeySpan } from "../../../base/collections/key-interval.js";
import { silentLogger } from "../../../base/logger.js";
import { decodeKeyValue, type KeyValue } from "../../../core/mvcc/key-value.js";
import type { RangeCursor } from "../../../core/mvcc/range/range-cursor.js";
import { wholeRange } from "../../../core/mvcc/requests.js";
import type { MvccStore } from "../../../core/mvcc/store.js";
import { offlineState } from "../../../extensions/backups/replay-log.js";
import { findRestore, isBackupLocation } from "../../../extensions/backups/restore.js";
import { backupThread } from "../../../extensions/backups/storage/thread/backup-thread.js";
import { processLoop } from "../../../loop/process-loop.js";
import { withClosedStore } from "../../../server/data-dir/closed-store.js";
import { restoreMember } from "../../../server/data-dir/restore-member.js";
import type { RestoreFlags } from "../../../server/data-dir/stored-backups.js";
import { nodeClock } from "../../../server/process/node-clock.js";
import { badArguments, cliError } from "../../failure.js";
import { log, loggerOf } from "../../global-flags.js";
import type { CliHost } from "../../host.js";
import { withSnapshotFile } from "../../snapshot-file.js";
import type { RestoreChoices } from "./restore-flags.js";
import { ScratchMember, throwBackupFailure } from "./scratch-member.js";

export interface StoredRange extends RestoreChoices {
  /** A snapshot file, a backup directory or a URL. */
  readonly location: string;
  readonly span: KeySpan;
}

/** The bytes are shared: never write to them. */
type StoredPair = Pick<KeyValue, "key" | "value" | "lease">;

export interface StoredKeys {
  readonly revision: Revision;
  readonly count: number;
  /** Yields the pairs in key order. No page is empty. */
  pages(): AsyncIterable<readonly StoredPair[]>;
}

/** Logs the revision and the warnings of a restore. The keys can be read until `use` ends. Errors: CliFailure, and those of `use`. */
export async function withStoredKeys<Result>(
  range: StoredRange,
  host: CliHost,
  use: (keys: StoredKeys) => Promise<Result>,
): Promise<Result> {
  const { location, span, until } = range;
  using scratch = new ScratchMember();
  const isFile = await restore(range, scratch.flags, host).catch(throwBackupFailure);
  let isOpen = false;
  return await withClosedStore(scratch.store, silentLogger, async (store) => {
    isOpen = true;
    const { mvcc } = await offlineState(store, nodeClock);
    const revision = until.kind === "revision" ? until.revision : mvcc.revision;
    checkRevision(revision, mvcc, location);
    if (isFile) log(host, "info", "restored snapshot", { path: location, revision });
    const open = () => mvcc.openRange({ ...wholeRange, ...span, revision });
    return await use({ revision, count: open().count, pages: () => pagesOf(open()) });
    // Opening a store writes to it. A disk that `use` finds full is another one.
  }).catch((error: unknown) => (isOpen ? Promise.reject(error) : throwBackupFailure(error)));
}

/** Returns true for a snapshot file, which is restored whole. */
async function restore(
  { location, until, identityFile, skipHashCheck }: StoredRange,
  member: RestoreFlags,
  host: CliHost,
): Promise<boolean> {
  if (isBackupLocation(location)) {
    backupThread.sizeForCommand();
    const found = await findRestore(location, until, { identityFile, logger: loggerOf(host) });
    await found.restore({ ...member, skipHashCheck });
    return false;
  }
  await withSnapshotFile(location, async (file) => {
    if (until.kind === "time")
      throw badArguments("--to-time needs the directory of --backup-dir: a snapshot file has no times");
    // The restore would check it in one step, during which Ctrl-C has no effect.
    if (!skipHashCheck) await inSteps(file.sha256Check(), processLoop.nextStep);
    await restoreMember(file, { ...member, skipHashCheck: true });
  });
  return true;
}

function checkRevision(
  asked: Revision,
  { revision, compactedRevision, gaps }: MvccStore,
  location: string,
): void {
  const missing = (reason: string) => cliError(`revision ${asked} is not in ${location}: ${reason}`);
  if (asked > revision || asked < compactedRevision)
    throw missing(`it has the revisions ${Math.max(1, compactedRevision)} to ${revision}`);
  const gap = gaps.around(asked);
  if (gap !== undefined)
    throw missing(`the cluster went from revision ${gap.last} to ${gap.next} in a failover or a restore`);
}

async function* pagesOf(cursor: RangeCursor): AsyncGenerator<readonly StoredPair[]> {
  try {
    for (let isDone = false; !isDone;) {
      const page: StoredPair[] = [];
      isDone = cursor.nextInto({ take: (pair) => void page.push(decodeKeyValue(pair)) });
      if (page.length > 0) yield page;
      const { waitsFor } = cursor;
      await (waitsFor === undefined ? processLoop.nextStep() : waitOver(waitsFor));
    }
  } finally {
    cursor.release();
  }
}
