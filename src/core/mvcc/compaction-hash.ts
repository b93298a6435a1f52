/**
 * The hash of a revision that is being compacted, by the rules of etcd's compactions. All members compact at the same
 * revisions, so they can compare these hashes later.
 *
 * It is made from the records that the compaction reads anyway, and from the sums of the blocks that it skips. So it costs no pass
 * over the store. It covers the records
 * above the revision that was compacted before, and those below that this compaction keeps. If it keeps none at all, those that
 * the one before has left count too.
 *
 *   put a, put a, delete a, put b     revisions 2 to 5
 *   compact 3                         keeps the second put
 *   compact 4                         keeps the deletion: the hash covers revision 4
 *
 * HashKv gives the same hash just before the compaction, but for the case of this example: a deletion does not count there, so
 * it covers revision 3 too. `isComparable` tells these cases apart.
 */
import { assert } from "../../base/assert.js";
import type { Revision } from "../../base/brand.js";
import { utf8Bytes } from "../../base/bytes.js";
import { crc32c, joinCrc32c } from "../../base/crc32c.js";
import type { RevisionRecord } from "./contract.js";
import { sumInHead } from "./key-value.js";
import { revisionKeyBytes, revisionKeyMemory, tombstoneKeyBytes, writeRevisionKey } from "./revision-key.js";

interface KeptHash extends HashResult {
  /**
   * False if no key existed at the revision. A member that has not compacted it yet may then have another hash, although its
   * keys are the same.
   */
  readonly isComparable: boolean;
}

/** What consecutive records that all stay contribute to the hash. */
export interface LiveRun {
  readonly count: number;
  readonly hasPut: boolean;
  /** The CRC32C of the bytes that `RevisionHash` covers for them. */
  readonly checksum: number;
  readonly sizeBytes: number;
}

export function liveRunOf(records: readonly RevisionRecord[]): LiveRun {
  const hash = new RevisionHash(0);
  for (const record of records) hash.add(record);
  const hasPut = records.some(({ tombstone }) => !tombstone);
  return { count: records.length, hasPut, checksum: hash.value, sizeBytes: hash.sizeBytes };
}

export class CompactionHash {
  private readonly hash = new RevisionHash();
  /** Covers everything that is stored; undefined once a record stays. */
  private all: RevisionHash | undefined = new RevisionHash();
  private isComparable = false;

  constructor(
    private readonly options: {
      readonly revision: Revision;
      readonly compactedBefore: Revision;
      /** True if nothing is stored any more that the compaction before has dropped. */
      readonly isBeforeFinished: boolean;
    },
  ) {}

  /** Takes the next record up to the compacted revision, with the decision of the compaction. */
  take(record: RevisionRecord, isAlive: boolean): void {
    const { main, tombstone } = record;
    const { compactedBefore } = this.options;
    if (isAlive) this.all = undefined;
    if (isAlive && !tombstone) this.isComparable = true;
    if (isAlive || main > compactedBefore) this.hash.add(record);
    if (!(tombstone && main === compactedBefore)) this.all?.add(record);
  }

  /** The same as `take` for each record of the run. */
  takeRun(run: LiveRun): void {
    this.all = undefined;
    this.isComparable ||= run.hasPut;
    this.hash.addRun(run);
  }

  /** Undefined if the hash covers what the compaction before has left, and that one was not finished. */
  result(): KeptHash | undefined {
    const { revision, compactedBefore, isBeforeFinished } = this.options;
    if (this.all !== undefined && !isBeforeFinished) return undefined;
    const hash = (this.all ?? this.hash).value;
    return {
      hash,
      compactRevision: compactedBefore,
      hashRevision: revision,
      isComparable: this.isComparable,
    };
  }
}

/** The hashes of the last compactions since the start of the member, or since it received a snapshot. */
export class CompactionHashes {
  private kept: readonly KeptHash[] = [];

  constructor(private readonly options: { readonly countMax: number }) {}

  get newestFirst(): readonly KeptHash[] {
    return this.kept;
  }

  at(revision: Revision): KeptHash | undefined {
    return this.kept.find(({ hashRevision }) => hashRevision === revision);
  }

  keep(hash: KeptHash): void {
    this.kept = [hash, ...this.kept].slice(0, this.options.countMax);
  }
}

/**
 * A CRC32C over stored revisions, as etcd computes it: the name of its bucket, then the key and value of each record. The checksum of
 * a pair is joined to it, so a long value need not be read again.
 */
export class RevisionHash {
  /** Bytes that the records have added. */
  sizeBytes = 0;
  private lastMain = 0;

  constructor(private hash = crc32c(utf8Bytes("key"))) {}

  get value(): number {
    return this.hash;
  }

  /** Records must come in ascending order. */
  add({ main, sub, tombstone, keyValue, isHead }: RevisionRecord): void {
    assert(main >= this.lastMain, "records are hashed in ascending order");
    this.lastMain = main;
    writeRevisionKey(revisionKey, main, sub);
    const keyBytes = tombstone ? tombstoneKeyBytes : revisionKeyBytes;
    const afterKey = crc32c(revisionKey, this.hash, 0, keyBytes);
    const sum = isHead === true ? sumInHead(keyValue) : undefined;
    this.hash =
      sum === undefined ? crc32c(keyValue, afterKey) : joinCrc32c(afterKey, sum.checksum, sum.sizeBytes);
    this.sizeBytes += keyBytes + (sum?.sizeBytes ?? keyValue.length);
  }

  addRun({ checksum, sizeBytes }: LiveRun): void {
    this.hash = joinCrc32c(this.hash, checksum, sizeBytes);
    this.sizeBytes += sizeBytes;
  }
}

const revisionKey = revisionKeyMemory();

export interface HashResult {
  readonly hash: number;
  /** The compacted revision when the hash was opened; −1: never compacted. Compare only hashes that agree in it. */
  readonly compactRevision: Revision;
  readonly hashRevision: Revision;
}
