/**
 * A store as etcd's database file, which `etcdutl snapshot restore` and a real etcd read. The store is read twice, because
 * the first pages of the file name the last ones: once to find the layout, for which the heads of long pairs are enough, and once to
 * write. Only a few pages are in memory, and for a while the users and roles, or beyond a limit their names.
 */

import { assert } from "../../base/assert.js";
import { inSteps } from "../../base/async/next-turn.js";
import type { Revision } from "../../base/brand.js";
import { bytesToLatin1, emptyBytes, utf8Bytes } from "../../base/bytes.js";
import { storageVersion } from "../../base/etcd/version.js";
import { limits } from "../../base/limits.js";
import {
  decodeNumber,
  finishedCompactionKey,
  revisionKey,
  scheduledCompactionKey,
} from "../../core/member/replicated-state.js";
import { isVersionAbove } from "../../core/membership/cluster-version.js";
import type { RevisionSlice } from "../../core/mvcc/contract.js";
import { sumInHead } from "../../core/mvcc/key-value.js";
import { revisionKeyBytes, revisionKeyMemory, writeRevisionKey } from "../../core/mvcc/revision-key.js";
import type { StoreView } from "../../core/ports/revision-store.js";
import { Chunks, withHash } from "../chunks.js";
import { pageBytes } from "./bbolt/format.js";
import { DatabaseWriter, type Layout, metaPages } from "./bbolt/writer.js";
import {
  authKeys,
  type BucketName,
  clusterVersionKey,
  encodeUint64,
  etcdBuckets,
  metaKeys,
} from "./etcd-schema.js";
import { type BucketPair, compactionPair, exclusionPair, metaPair, pairOfState } from "./save-state.js";
import { WaitingPairs } from "./waiting-pairs.js";

export interface Snapshot {
  /** The size without the hash. */
  readonly sizeBytes: number;
  readonly revision: Revision;
  /** The size of the records that each pass holds at once, mostly users and roles. */
  readonly sortedBytes: number;
  /** The file in chunks of limits.backupChunkBytes. Errors: DamageError. */
  pages(): AsyncIterable<Uint8Array>;
  /** The same, and then its SHA-256. */
  chunks(): AsyncIterable<Uint8Array>;
}

/** Earlier files name no version, and etcd does not start with a file that names an earlier one. */
const firstStorageVersion = "3.6.0";

/**
 * Finds the layout. The view must stay open until the last chunk was read. `versionIfNone` stands for the version of a cluster that has
 * none yet. Errors: DamageError.
 */
export async function openSnapshot(view: StoreView, versionIfNone = storageVersion): Promise<Snapshot> {
  const counting = fill(new DatabaseWriter(), view, view.heads(), versionIfNone);
  let step = await counting.next();
  for (; step.done !== true; step = await counting.next()) view.memory.noteGarbage(step.value);
  const layout = step.value;
  const pages = () => pagesOf(view, layout, versionIfNone);
  return {
    sizeBytes: layout.pageCount * pageBytes,
    revision: layout.revision,
    sortedBytes: layout.sortedBytes,
    pages,
    chunks: () => withHash(pages()),
  };
}

async function* pagesOf(view: StoreView, layout: Layout, versionIfNone: string): AsyncGenerator<Uint8Array> {
  const chunks = new Chunks(limits.backupChunkBytes, view.memory.pool);
  for (const page of metaPages(layout)) chunks.add(page);
  const database = new DatabaseWriter((pages) => chunks.add(pages));
  const filling = fill(database, view, view.revisions({ borrows: true }), versionIfNone);
  let step = await filling.next();
  for (; step.done !== true; step = await filling.next()) {
    view.memory.noteGarbage(step.value);
    yield* chunks.takeFull();
  }
  assert(step.value.rootPage === layout.rootPage, "both passes over a view find the same content");
  yield* chunks.takeAll();
}

/**
 * Fills all buckets. After each step it yields about the bytes that it has read, which are garbage then. Heads are enough for a database
 * that is not written.
 */
async function* fill(
  database: DatabaseWriter,
  view: StoreView,
  revisions: AsyncIterable<RevisionSlice>,
  versionIfNone: string,
): AsyncGenerator<number, Layout & Pick<Snapshot, "sortedBytes" | "revision">> {
  for (const name of etcdBuckets) database.bucket(name);
  const rest = new WaitingPairs(view.memory.shares.snapshotRecordBytesMax);
  rest.add(metaPair(metaKeys.index, encodeUint64(view.applied.index)));
  rest.add(metaPair(metaKeys.term, encodeUint64(view.applied.term)));
  const leases = database.bucket("lease");
  const settings: BucketPair[] = [];
  let revision = 1;
  let compacted = 1;
  let finished = view.compactedRevision;
  for await (const slice of view.state()) {
    for (const [key, value] of slice) {
      if (key === revisionKey) revision = decodeNumber(value, 1);
      if (key === scheduledCompactionKey) compacted = decodeNumber(value, 1);
      if (key === finishedCompactionKey) finished = Math.max(finished, decodeNumber(value, -1));
      const exclusion = exclusionPair(key, value);
      if (exclusion !== undefined) rest.add(exclusion);
      const pair = pairOfState(key, value);
      if (pair?.bucket === "auth" || pair?.bucket === "cluster") settings.push(pair);
      if (pair?.bucket === "lease") leases.add(pair.key, pair.value);
      else if (pair !== undefined) rest.add(pair, pair.value === value ? key : undefined);
    }
    yield limits.answerStepBytes;
  }
  if (finished >= 0) rest.add(compactionPair(metaKeys.finishedCompaction, finished));
  for (const pair of missingPairs(settings, versionIfNone)) rest.add(pair);
  yield* fillSorted(database, view, rest);
  const newest = yield* fillKeys(database, revisions);
  if (revision > Math.max(newest, compacted)) addEmptyRecord(database, revision);
  return { ...database.finish(), sortedBytes: rest.bytes, revision: Math.max(revision, newest, compacted) };
}

async function* fillSorted(
  database: DatabaseWriter,
  view: StoreView,
  pairs: WaitingPairs,
): AsyncGenerator<number> {
  await inSteps(pairs.sort(), view.nextStep);
  for (const pair of pairs.take()) {
    const value = pair.recordKey === undefined ? pair.value : await view.stateAgain(pair.recordKey);
    database.bucket(pair.bucket).add(pair.key, value);
    yield value.length;
    await view.nextStep();
  }
}

/** Records that each file of etcd has, and that our store does not need. */
function missingPairs(pairs: readonly BucketPair[], versionIfNone: string): BucketPair[] {
  const found = (bucket: BucketName, name: string): Uint8Array | undefined =>
    pairs.find((pair) => pair.bucket === bucket && bytesToLatin1(pair.key) === name)?.value;
  const missing: BucketPair[] = [];
  if (found("auth", authKeys.revision) === undefined) {
    missing.push({ bucket: "auth", key: utf8Bytes(authKeys.revision), value: encodeUint64(1) });
  }
  // An earlier release of etcd does not start with the version of a later one.
  const version = found("cluster", clusterVersionKey) ?? utf8Bytes(versionIfNone);
  if (!isVersionAbove(firstStorageVersion, bytesToLatin1(version)))
    missing.push(metaPair(metaKeys.storageVersion, version));
  return missing;
}

/**
 * etcd takes its revision from the newest record or compaction. Between a failover and the first write, neither has it. So an empty
 * record carries it, as after etcd's `--bump-revision`.
 */
function addEmptyRecord(database: DatabaseWriter, revision: Revision): void {
  const key = revisionKeyMemory();
  writeRevisionKey(key, revision, 0);
  database.bucket("key").add(key.subarray(0, revisionKeyBytes), emptyBytes);
}

/** Returns the revision of the last record; 1 without any. */
async function* fillKeys(
  database: DatabaseWriter,
  revisions: AsyncIterable<RevisionSlice>,
): AsyncGenerator<number, Revision> {
  let newest = 1;
  const keys = database.bucket("key");
  const tombstoneKey = revisionKeyMemory();
  const key = tombstoneKey.subarray(0, revisionKeyBytes);
  for await (const slice of revisions) {
    let start = slice.valueStart(0);
    for (let position = 0; position < slice.count; position++) {
      const next = slice.valueStart(position + 1);
      const end = slice.isHead ? start + sumInHead(slice.bytes, start, next).sizeBytes : next;
      newest = slice.mainAt(position);
      writeRevisionKey(key, newest, slice.subAt(position));
      keys.addPart(slice.isTombstone(position) ? tombstoneKey : key, slice.bytes, start, end);
      start = next;
    }
    yield slice.bytes.length;
  }
  return newest;
}
