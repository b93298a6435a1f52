/** Turns the content of etcd's file into revisions and state records of ours. */
import { createHash } from "node:crypto";
import type { Steps } from "../../base/async/steps.js";
import type { Revision } from "../../base/brand.js";
import { bytesToLatin1, emptyBytes } from "../../base/bytes.js";
import { crc32c } from "../../base/crc32c.js";
import type { StateRecords } from "../../base/state-records.js";
import { alarmKey } from "../../core/apply/alarms.js";
import { authRecords, decodeRole, decodeUser, encodeRole, encodeUser } from "../../core/auth/records.js";
import { decodeLease, encodeLease } from "../../core/lease/lease.js";
import { leaseRecordKey } from "../../core/lease/lease-table.js";
import { encodeNumber } from "../../core/member/replicated-state.js";
import type { RevisionLog, RevisionRecord } from "../../core/mvcc/contract.js";
import { AlarmMember, AlarmType } from "../../gen/etcdserver.js";
import { subMax } from "../leveldb/pending/revision-columns.js";
import type { Pair } from "./bbolt/page.js";
import { DatabaseReader, type FileBytes } from "./bbolt/reader.js";
import { authKeys, decodeUint64, metaKeys } from "./etcd-schema.js";
import { readRevision, revisionOf } from "./revision-of.js";
import { SnapshotError } from "./snapshot-error.js";

/** A store, or nothing but a check. */
export type ImportTarget = Pick<RevisionLog, "append"> & Pick<StateRecords, "setState">;

export interface ImportedRevisions {
  readonly revision: Revision;
  /** The newest compaction that was decided, and the newest that is finished; −1: none. */
  readonly scheduledCompaction: Revision;
  readonly finishedCompaction: Revision;
  /** A checksum of all revisions. */
  readonly contentHash: number;
}

export interface ImportChoices {
  /**
   * `etcdutl snapshot restore --bump-revision` writes an empty record to raise the revision. A member of the same cluster needs it
   * for its hash; a new cluster does not.
   */
  readonly keepsEmptyRecords: boolean;
  /** Takes a record of a bucket that not every import wants. Errors: those of a damaged record. */
  readonly importOther: (bucket: string, pair: Pair, target: ImportTarget) => void;
}

const stepBytes = 64 * 1024;

/**
 * Passes keys, leases, users and alarms to `target`, and yields after each step. `importOther` gets the records of all
 * other buckets but `meta`. Errors: SnapshotError.
 */
export function* importSnapshot(
  file: FileBytes,
  target: ImportTarget,
  { keepsEmptyRecords, importOther }: ImportChoices,
): Steps<ImportedRevisions> {
  const reader = DatabaseReader.open(file);
  const found = new Map<string, Revision>();
  let last: Pick<RevisionRecord, "main" | "sub"> | undefined;
  let bytes = 0;
  let contentHash = 0;
  for (const { name, pairs } of reader.buckets()) {
    if (name === "key") last = { main: 0, sub: 0 };
    for (const pair of pairs) {
      if (name === "key") {
        const record = revisionOf(pair);
        checkOrder(record, last!);
        if (record.keyValue.length > 0 || keepsEmptyRecords)
          target.append(record.main, record.sub, record.tombstone, record.keyValue);
        contentHash = crc32c(record.keyValue, contentHash);
        last = record;
      } else if (name === "meta") readCompaction(pair, found);
      else importRecord(name, pair, target, importOther);
      bytes += pair.value.length;
      if (bytes < stepBytes) continue;
      bytes = 0;
      yield;
    }
  }
  reader.checkFreePages();
  if (last === undefined) throw new SnapshotError('bucket "key" not found: this is not a snapshot of etcd');
  const scheduledCompaction = found.get(metaKeys.scheduledCompaction) ?? -1;
  const finishedCompaction = found.get(metaKeys.finishedCompaction) ?? -1;
  // A compaction may have dropped the newest revisions.
  const revision = Math.max(1, last.main, scheduledCompaction, finishedCompaction);
  return { revision, scheduledCompaction, finishedCompaction, contentHash };
}

function checkOrder({ main, sub }: RevisionRecord, last: Pick<RevisionRecord, "main" | "sub">): void {
  const ascends = main > last.main || (main === last.main && sub > last.sub);
  if (!ascends || sub > subMax) {
    throw new SnapshotError(`revision ${main}.${sub} cannot follow revision ${last.main}.${last.sub}`);
  }
}

function readCompaction({ key, value }: Pair, found: Map<string, Revision>): void {
  const name = bytesToLatin1(key);
  if (name === metaKeys.scheduledCompaction || name === metaKeys.finishedCompaction) {
    found.set(name, readRevision(value));
  }
}

function importRecord(
  bucket: string,
  pair: Pair,
  target: ImportTarget,
  importOther: ImportChoices["importOther"],
): void {
  const { key, value } = pair;
  try {
    switch (bucket) {
      case "lease": {
        const lease = decodeLease(value);
        target.setState(leaseRecordKey(lease.id), encodeLease(lease));
        return;
      }
      case "alarm": {
        const { memberID: memberId, alarm } = AlarmMember.decode(key);
        const kind = alarm === AlarmType.NOSPACE ? "NOSPACE" : "CORRUPT";
        if (alarm !== AlarmType.NONE) target.setState(alarmKey({ memberId, alarm: kind }), emptyBytes);
        return;
      }
      case "auth":
        importAuth(bytesToLatin1(key), value, target);
        return;
      case "authUsers":
        target.setState(restoredKey(authRecords.users, key), encodeUser(decodeUser(value)));
        return;
      case "authRoles":
        target.setState(restoredKey(authRecords.roles, key), encodeRole(decodeRole(value)));
        return;
      default:
        importOther(bucket, pair, target);
    }
  } catch (error) {
    // The decoders throw errors of several kinds, and only for malformed bytes.
    const reason = (error as Error).message;
    throw new SnapshotError(`a record in bucket ${JSON.stringify(bucket)} is damaged: ${reason}`);
  }
}

function importAuth(key: string, value: Uint8Array, target: ImportTarget): void {
  if (key === authKeys.enabled && value[0] === 1) target.setState(authRecords.enabled, emptyBytes);
  if (key === authKeys.revision) {
    target.setState(authRecords.revision, encodeNumber(Math.max(1, decodeUint64(value))));
  }
}

/** Later users and roles have a number there. A name can be longer than the key of a record. */
function restoredKey(prefix: string, name: Uint8Array): string {
  return `${prefix}restored-${createHash("sha256").update(name).digest("hex")}`;
}
