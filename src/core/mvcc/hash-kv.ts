/**
 * The hash that members compare. It equals etcd's hash of the same store: a CRC32C over the name of etcd's
 * bucket, then over every revision up to the requested one, in order and in the form in which etcd stores it:
 * its key (revision-key.ts), followed by the stored pair.
 *
 * The hash must leave out what a compaction will drop, because one member may have dropped it already and
 * another not. So of the revisions at or below the compacted one, it includes only those that a read at the
 * hash's revision sees. It also leaves out a tombstone at the compacted revision itself, because older
 * members drop that one.
 */
import type { Revision } from "../../base/brand.js";
import { allKeys, clientKeys } from "../../base/collections/key-interval.js";
import { storeError } from "../../base/etcd/errors.js";
import { type HashResult, RevisionHash } from "./compaction-hash.js";
import type { RevisionRecord } from "./contract.js";
import type { KeyIndex } from "./key-index/key-index.js";
import { storedKey } from "./key-value.js";

/** What the hash reads from the store. */
export interface HashSource {
  readonly index: KeyIndex;
  readonly compactedRevision: Revision;
}

/** "restored": without the empty records that only carry a revision. A restore drops them (storage/etcd/import-snapshot.ts). */
export type HashScope = "stored" | "restored";

export class HashKv {
  private readonly hash = new RevisionHash();
  private readonly compactRevision: Revision;
  /** An exception in etcd: if no key exists at the hash's revision, everything that is stored counts. */
  private readonly isEmpty: boolean;

  constructor(
    private readonly source: HashSource,
    private readonly hashRevision: Revision,
    private readonly scope: HashScope,
  ) {
    this.compactRevision = source.compactedRevision;
    this.isEmpty = source.index.count(scope === "stored" ? allKeys : clientKeys, hashRevision) === 0;
  }

  /**
   * Adds the next stored records. The caller passes all records in ascending order, in one or more calls.
   * Errors: Compacted, if the store was compacted since the hash was opened. The caller then opens another
   * one.
   */
  feed(records: readonly RevisionRecord[]): void {
    if (this.source.compactedRevision !== this.compactRevision) throw storeError("Compacted");
    for (const record of records) {
      if (record.main > this.hashRevision) return;
      if (this.includes(record)) this.hash.add(record);
    }
  }

  result(): HashResult {
    return { hash: this.hash.value, compactRevision: this.compactRevision, hashRevision: this.hashRevision };
  }

  private includes(record: RevisionRecord): boolean {
    if (this.scope === "restored" && record.keyValue.length === 0) return false;
    if (record.main > this.compactRevision) return true;
    if (record.tombstone && record.main === this.compactRevision) return false;
    if (this.isEmpty) return this.source.index.keeps(record, this.compactRevision);
    const seen = this.source.index.get(storedKey(record.keyValue), this.hashRevision);
    return seen !== undefined && seen.main === record.main && seen.sub === record.sub;
  }
}
