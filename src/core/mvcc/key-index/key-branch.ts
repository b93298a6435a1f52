/** The nodes of the key tree (key-tree.ts): what all of them have, and the inner ones. */
import type { Revision } from "../../../base/brand.js";
import type { KeyPage } from "./key-page.js";

/** Separators are strings on the heap, so a longer one is cut off here. */
export const separatorBytesMax = 256;

export abstract class KeyNode {
  parent: KeyBranch | undefined = undefined;
  /** Its position among the children of its parent. */
  position = 0;
  /** Number of keys below it whose newest revision is not a tombstone. */
  live = 0;
  /** Sum of the sizes of these keys. */
  bytes = 0;
  /** At this main revision and later ones, exactly `live` keys exist: none was created or deleted after it. */
  changedMain: Revision = 0;
  /** The last count at an earlier revision, because each page of a list counts the rest of its range again. −1: none. */
  private countedMain: Revision = -1;
  private counted = 0;

  abstract get firstPage(): KeyPage;

  /** Returns how many keys from `start` (included) to `end` (excluded) exist at `atMain`. Undefined: no bound on that side. */
  count(start: string | undefined, end: string | undefined, atMain: Revision): number {
    if (start !== undefined || end !== undefined) return this.countParts(start, end, atMain);
    if (this.changedMain <= atMain) return this.live;
    if (this.countedMain !== atMain) this.counted = this.countParts(start, end, atMain);
    this.countedMain = atMain;
    return this.counted;
  }

  /** The same for the bytes of keys and their newest values. */
  bytesOf(start: string | undefined, end: string | undefined): number {
    return start === undefined && end === undefined ? this.bytes : this.bytesOfParts(start, end);
  }

  /** Counts a write at `main` that has created (+1), deleted (−1) or updated a key. */
  change(live: number, bytes: number, main: Revision): void {
    this.bytes += bytes;
    if (live === 0) return;
    this.live += live;
    this.changedMain = Math.max(this.changedMain, main);
    if (main <= this.countedMain) this.countedMain = -1;
  }

  /** Call it after keys have moved between `other` and this node. */
  recount(other: KeyNode): void {
    this.changedMain = Math.max(this.changedMain, other.changedMain);
    this.countedMain = -1;
    // A leaf would trust a `live` that happens to equal its size.
    this.live = 0;
    this.live = this.countParts(undefined, undefined, this.changedMain);
    this.bytes = this.bytesOfParts(undefined, undefined);
  }

  protected abstract countParts(start: string | undefined, end: string | undefined, atMain: Revision): number;
  protected abstract bytesOfParts(start: string | undefined, end: string | undefined): number;
}

export class KeyBranch extends KeyNode {
  readonly children: KeyNode[] = [];
  /**
   * The separators. For i ≥ 1, all keys below children[i] are ≥ lows[i], and all keys below children[i − 1] are less. For a key that begins
   * with a separator that was cut off, the first key of children[i] decides.
   */
  readonly lows: string[] = [];

  get firstPage(): KeyPage {
    return this.children[0]!.firstPage;
  }

  /** Returns the index of the child that holds `key`, or would hold it. */
  childFor(key: string): number {
    const { lows } = this;
    let low = 1;
    let high = lows.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const separator = lows[middle]!;
      const isUndecided = separator.length === separatorBytesMax && key.startsWith(separator);
      if (isUndecided ? this.children[middle]!.firstPage.search(key) !== ~0 : separator <= key)
        low = middle + 1;
      else high = middle;
    }
    return low - 1;
  }

  /** Replaces children like `Array.splice`. It changes no count. */
  splice(at: number, removed: number, children: readonly KeyNode[] = [], lows: readonly string[] = []): void {
    this.children.splice(at, removed, ...children);
    this.lows.splice(at, removed, ...lows);
    for (let position = at; position < this.children.length; position++) {
      this.children[position]!.parent = this;
      this.children[position]!.position = position;
    }
  }

  protected countParts(start: string | undefined, end: string | undefined, atMain: Revision): number {
    return this.sum(start, end, (child, from, to) => child.count(from, to, atMain));
  }

  protected bytesOfParts(start: string | undefined, end: string | undefined): number {
    return this.sum(start, end, (child, from, to) => child.bytesOf(from, to));
  }

  private sum(
    start: string | undefined,
    end: string | undefined,
    measure: (child: KeyNode, start: string | undefined, end: string | undefined) => number,
  ): number {
    const first = start === undefined ? 0 : this.childFor(start);
    const last = end === undefined ? this.children.length - 1 : this.childFor(end);
    let sum = 0;
    for (let at = first; at <= last; at++)
      sum += measure(this.children[at]!, at === first ? start : undefined, at === last ? end : undefined);
    return sum;
  }
}
