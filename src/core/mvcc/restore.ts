/**
 * Fills the key index from the stored revisions at start. Revisions are stored in the order of their writes, so their
 * keys come in random order, and to find a random key in the tree is slow. So this sorts runs of revisions by key
 * (limits.restoreRunRevisions, memoryShares.restoreRunBytes)
 * and adds them in that order. Most keys then lie near the key before them.
 */
import { assert } from "../../base/assert.js";
import type { Revision } from "../../base/brand.js";
import { isLongKey } from "../../base/heap-pages.js";
import { limits } from "../../base/limits.js";
import { finish, type Steps } from "../../base/steps.js";
import { memoryShares } from "../../memory/shares.js";
import type { RevisionLog, RevisionSlice } from "./contract.js";
import type { KeyIndex } from "./key-index.js";
import { KeyValueHead } from "./key-value.js";
import type { LeasedKeys } from "./leased-keys.js";
import { sortKeys } from "./sorted-positions.js";

const firstRoomRevisions = 1024;

/** Keys that are added to the index in one step: about 2 ms. */
const keysPerStep = 4_096;

/** Main, sub, create, version, and the size of key and value. */
const numbersOfRevision = 5;

/** Memory of a revision in a run, beside the characters of its key: its numbers, its string, and its place in the sort. */
const revisionBytes = 112;

export class Restore {
  /** Main revision of the newest record so far. */
  newestMain: Revision = 0;
  private readonly head = new KeyValueHead();
  private readonly keys: string[] = [];
  private runBytes = 0;
  /** Of each revision. The array is larger than needed. */
  private numbers = new Float64Array(firstRoomRevisions * numbersOfRevision);

  constructor(
    private readonly index: KeyIndex,
    private readonly leased: LeasedKeys,
    private readonly log: Pick<RevisionLog, "noteDead">,
    /**
     * A compaction whose revisions are still on disk. The last process had dropped them from its index, and may have filled their
     * memory with other keys.
     */
    private readonly unfinished: Revision | undefined,
  ) {}

  /** Takes the next revisions, which must be in ascending order. */
  take(slice: RevisionSlice): void {
    const { head, index, leased } = this;
    const { count, bytes } = slice;
    let start = slice.valueStart(0);
    for (let position = 0; position < count; position++) {
      const end = slice.valueStart(position + 1);
      const main = slice.mainAt(position);
      assert(main >= this.newestMain, "stored revisions come in ascending order");
      this.newestMain = main;
      head.read(bytes, start, end);
      start = end;
      const sub = slice.subAt(position);
      // Etcd's `snapshot restore --bump-revision` has written a record without key and version, which counts as a key.
      if (slice.isTombstone(position)) this.add(head.key, main, sub, 0, 0, 0);
      else this.add(head.key, main, sub, head.createRevision, Math.max(1, head.version), head.sizeBytes);
      if (head.lease !== 0n && isLongKey(head.key)) finish(this.moveToIndex());
      leased.restore(index.shared(head.key), head.lease);
    }
  }

  /** Call it after the last revision. */
  *finish(): Steps<void> {
    yield* this.moveToIndex();
    yield* this.leased.finishRestore();
  }

  private add(
    key: string,
    main: Revision,
    sub: number,
    create: Revision,
    version: number,
    sizeBytes: number,
  ): void {
    const at = this.keys.length * numbersOfRevision;
    if (at === this.numbers.length) this.makeRoom();
    const { numbers } = this;
    numbers[at] = main;
    numbers[at + 1] = sub;
    numbers[at + 2] = create;
    numbers[at + 3] = version;
    numbers[at + 4] = sizeBytes;
    this.keys.push(key);
    this.runBytes += revisionBytes + key.length;
    if (this.keys.length === limits.restoreRunRevisions || this.runBytes >= memoryShares.restoreRunBytes)
      finish(this.moveToIndex());
  }

  private makeRoom(): void {
    const before = this.numbers;
    this.numbers = new Float64Array(before.length * 2);
    this.numbers.set(before);
  }

  /** Adds the collected revisions in order of keys and, for one key, of revisions. */
  private *moveToIndex(): Steps<void> {
    const { index, keys, numbers } = this;
    const positions = yield* sortKeys(keys);
    for (let order = 0; order < positions.length; order++) {
      const position = positions[order]!;
      const at = position * numbersOfRevision;
      const [main, sub, create] = [numbers[at]!, numbers[at + 1]!, numbers[at + 2]!];
      index.restore(keys[position]!, main, sub, create, numbers[at + 3]!, numbers[at + 4]!);
      if ((order + 1) % keysPerStep === 0) yield;
    }
    keys.length = 0;
    this.runBytes = 0;
    const { unfinished } = this;
    if (unfinished === undefined) return;
    for (let from: string | undefined = ""; from !== undefined; yield)
      from = index.prune(from, unfinished, keysPerStep, (main, sub) => this.log.noteDead(main, sub));
  }
}
