/** Reads revisions as etcd stores them: in the bucket `key`, and in `meta` those of compactions. */
import type { Revision } from "../../base/brand.js";
import { ProtoError } from "../../base/protobuf/protowire.js";
import type { RevisionRecord } from "../../core/mvcc/contract.js";
import { KeyValueHead } from "../../core/mvcc/key-value.js";
import { readRevisionKey } from "../../core/mvcc/revision-key.js";
import type { Pair } from "./bbolt/page.js";
import { SnapshotError } from "./snapshot-error.js";

const head = new KeyValueHead();

/** The stored pair shares memory with the page. Errors: SnapshotError if it is not one. */
export function revisionOf({ key, value }: Pair): RevisionRecord {
  const revision = readRevisionKey(key);
  if (revision === undefined) throw new SnapshotError(`cannot parse revision key: (hex)${hex(key)}`);
  try {
    head.readNumbers(value, 0, value.length);
  } catch (error) {
    if (!(error instanceof ProtoError)) throw error;
    throw new SnapshotError(`cannot unmarshal value, key: (hex)${hex(key)} err: ${error.message}`);
  }
  const { main, sub, tombstone } = revision;
  return { main, sub, tombstone, keyValue: value };
}

/** The main revision of a compaction. Errors: SnapshotError. */
export function readRevision(value: Uint8Array): Revision {
  const revision = readRevisionKey(value);
  if (revision === undefined) throw new SnapshotError(`cannot parse revision: (hex)${hex(value)}`);
  return revision.main;
}

function hex(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("hex");
}
