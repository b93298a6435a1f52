/** What `etcdutl hashkv` says about a file: the hash that a member with this data answers. */

import type { Revision } from "../../base/brand.js";
import { bytesToLatin1 } from "../../base/bytes.js";
import type { HashResult } from "../../core/mvcc/compaction-hash.js";
import { HashKv, type HashSource } from "../../core/mvcc/hash-kv.js";
import { KeyIndex } from "../../core/mvcc/key-index/key-index.js";
import { KeyValueHead } from "../../core/mvcc/key-value.js";
import { DatabaseReader, type FileBytes } from "./bbolt/reader.js";
import { metaKeys } from "./etcd-schema.js";
import { readRevision, revisionOf } from "./revision-of.js";
import { SnapshotError } from "./snapshot-error.js";

/** `revision` 0 is the newest one. Errors: SnapshotError. */
export function snapshotHash(file: FileBytes, revision: Revision): HashResult {
  const { newest, ...source } = readIndex(file);
  if (revision > 0 && revision < source.compactedRevision) {
    throw new SnapshotError("mvcc: required revision has been compacted");
  }
  if (revision > newest) throw new SnapshotError("mvcc: required revision is a future revision");
  const hash = new HashKv(source, revision === 0 ? newest : revision, "stored");
  for (const { name, pairs } of DatabaseReader.open(file).buckets()) {
    if (name !== "key") continue;
    for (const pair of pairs) hash.feed([revisionOf(pair)]);
  }
  return hash.result();
}

function readIndex(file: FileBytes): HashSource & { readonly newest: Revision } {
  const index = new KeyIndex();
  const head = new KeyValueHead();
  let newest: Revision = 1;
  let compactedRevision: Revision = -1;
  for (const { name, pairs } of DatabaseReader.open(file).buckets()) {
    for (const pair of pairs) {
      if (name === "key") {
        const { main, sub, tombstone, keyValue } = revisionOf(pair);
        newest = main;
        head.read(keyValue);
        // A restore with --bump-revision adds a record without version, which counts as a key.
        const version = tombstone ? 0 : Math.max(1, head.version);
        index.restore(head.key, main, sub, head.createRevision, version, head.sizeBytes);
      } else if (name === "meta" && isCompaction(bytesToLatin1(pair.key))) {
        compactedRevision = Math.max(compactedRevision, readRevision(pair.value));
      }
    }
  }
  newest = Math.max(newest, compactedRevision);
  return { index, compactedRevision, newest };
}

function isCompaction(key: string): boolean {
  return key === metaKeys.scheduledCompaction || key === metaKeys.finishedCompaction;
}
