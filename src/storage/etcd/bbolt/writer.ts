/**
 * Writes a bbolt file from its third page to the end, in one pass and with a few pages of memory. Pairs arrive in the order
 * of their keys. A page is written when it is full, and the page above gets its first key and its number. So children come
 * before their parents, and the last page is the root of all.
 *
 * The two meta pages name the root, so they can only be written afterwards, or after a first run that counts.
 */
import { utf8Bytes } from "../../../base/bytes.js";
import { bucketFlag, encodeBucketValue, encodeMetaPage, pageBytes, pageKinds } from "./format.js";
import { PageBuilder } from "./page-builder.js";

/** Takes pages in the order of the file. Their memory is reused after the call. */
type PageSink = (bytes: Uint8Array) => void;

interface Child {
  readonly firstKey: Uint8Array;
  readonly page: number;
}

/**
 * A branch page while it fills. Its newest child waits outside: bbolt stops with a failed assertion when it deletes from
 * the only child of a branch, so a full page is written only when the next one is sure to get two children.
 */
class Branch {
  readonly page: PageBuilder;
  waiting: Child | undefined;

  constructor(isWritten: boolean) {
    this.page = new PageBuilder(pageKinds.branch, isWritten);
  }
}

class BucketWriter {
  private readonly leaf: PageBuilder;
  /** The open branches, from the one above the leaves up to the root. */
  private readonly branches: Branch[] = [];

  /** `isWritten` false: pages are only counted. */
  constructor(
    private readonly write: (page: PageBuilder) => number,
    private readonly isWritten: boolean,
  ) {
    this.leaf = new PageBuilder(pageKinds.leaf, isWritten);
  }

  /** Keys must ascend. */
  add(key: Uint8Array, value: Uint8Array, flags = 0): void {
    this.addPart(key, value, 0, value.length, flags);
  }

  /** The same for a value that lies in `bytes` from `start` to `end`. */
  addPart(key: Uint8Array, bytes: Uint8Array, start: number, end: number, flags = 0): void {
    if (!this.leaf.hasRoom(key.length + end - start)) this.closePage(this.leaf, 0);
    this.leaf.addPair(key, bytes, start, end, flags);
  }

  /** Writes what is left. Returns the number of the root page. */
  finish(): number {
    let page = this.leaf;
    for (let above = 0; above < this.branches.length; above++) {
      this.closePage(page, above);
      const branch = this.branches[above]!;
      page = branch.page;
      // The last page of a level may exceed its size by this one.
      page.addChild(branch.waiting!.firstKey, branch.waiting!.page);
    }
    return this.write(page);
  }

  /** Writes a page and adds it to the branch above. */
  private closePage(page: PageBuilder, above: number): void {
    const child = { firstKey: page.firstKey, page: this.write(page) };
    if (above === this.branches.length) this.branches.push(new Branch(this.isWritten));
    const branch = this.branches[above]!;
    const { waiting } = branch;
    branch.waiting = child;
    if (waiting === undefined) return;
    if (!branch.page.hasRoom(waiting.firstKey.length)) this.closePage(branch.page, above + 1);
    branch.page.addChild(waiting.firstKey, waiting.page);
  }
}

export interface Layout {
  readonly rootPage: number;
  readonly pageCount: number;
}

/** The two pages before those of the writer. bbolt takes the one with the newer transaction. */
export function metaPages(layout: Layout): readonly [Uint8Array, Uint8Array] {
  const meta = { ...layout, pageBytes, freeListPage: undefined };
  return [encodeMetaPage(0, { ...meta, transaction: 2n }), encodeMetaPage(1, { ...meta, transaction: 1n })];
}

export class DatabaseWriter {
  private readonly buckets = new Map<string, BucketWriter>();
  /** The meta pages come first. */
  private pageCount = 2;

  /** Without `take`, the database is not written: this finds its layout. */
  constructor(private readonly take?: PageSink) {}

  /** Buckets may be filled at the same time. `name` is ASCII. */
  bucket(name: string): BucketWriter {
    return this.buckets.getOrInsertComputed(name, () => this.newBucket());
  }

  finish(): Layout {
    const root = this.newBucket();
    for (const name of [...this.buckets.keys()].sort()) {
      root.add(utf8Bytes(name), encodeBucketValue(this.buckets.get(name)!.finish()), bucketFlag);
    }
    const rootPage = root.finish();
    return { rootPage, pageCount: this.pageCount };
  }

  private newBucket(): BucketWriter {
    return new BucketWriter((page) => this.write(page), this.take !== undefined);
  }

  private write(page: PageBuilder): number {
    const id = this.pageCount;
    this.pageCount += page.pageCount;
    if (this.take === undefined) page.clear();
    else this.take(page.take(id));
    return id;
  }
}
