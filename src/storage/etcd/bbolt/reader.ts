/**
 * Reads a bbolt file and checks it as bbolt's own check does: the pages of a tree have the right kind, no page has two
 * parents, and keys ascend. Memory holds one page for each level of a tree, and one bit for each page.
 */
import { bytesToLatin1, compareBytes, viewOf } from "../../../base/bytes.js";
import { SnapshotError } from "../snapshot-error.js";
import { bucketValueBytes, decodeMeta, type Meta, metaBytes, pageHeaderBytes, pageKinds } from "./format.js";
import { Page, type Pair } from "./page.js";

export interface FileBytes {
  readonly sizeBytes: number;
  /** Shared: never write to it. The range must lie in the file. */
  read(offset: number, length: number): Uint8Array;
}

interface Bucket {
  readonly name: string;
  /** The pairs in key order. They can be read once. Errors: SnapshotError. */
  readonly pairs: Iterable<Pair>;
  /** The pages with those pairs. Instead of `pairs`. Errors: SnapshotError. */
  readonly leaves: Iterable<Page>;
  /** The last key, without the others. Instead of `pairs`. Undefined for an empty bucket. Errors: SnapshotError. */
  lastKey(): Uint8Array | undefined;
}

/** Keys below a page are at least `from`, and less than `to`. */
interface Bounds {
  readonly from: Uint8Array | undefined;
  readonly to: Uint8Array | undefined;
  readonly level: number;
}

const unbounded: Bounds = { from: undefined, to: undefined, level: 0 };
/** A branch has at least two children, so no file that fits on a disk is deeper. */
const levelsMax = 48;

/** bbolt looks for the second meta page at these distances: 1 KiB to 16 MiB. */
const pageSizes = Array.from({ length: 15 }, (_, power) => 1_024 << power);

export class DatabaseReader {
  private readonly seen: Uint8Array;

  private constructor(
    private readonly file: FileBytes,
    private readonly meta: Meta,
  ) {
    this.seen = new Uint8Array(Math.ceil(meta.pageCount / 8));
    this.see(0);
    this.see(1);
  }

  /** Errors: SnapshotError. */
  static open(file: FileBytes): DatabaseReader {
    const meta = newestMeta(file);
    if (meta.pageCount * meta.pageBytes > file.sizeBytes) {
      throw new SnapshotError(
        `file size too small ${file.sizeBytes}: it has ${meta.pageCount} pages of ${meta.pageBytes} bytes`,
      );
    }
    return new DatabaseReader(file, meta);
  }

  get sizeBytes(): number {
    return this.meta.pageCount * this.meta.pageBytes;
  }

  /** Yields the buckets in the order of their names. Errors: SnapshotError. */
  *buckets(): Generator<Bucket> {
    for (const page of this.leavesBelow(this.meta.rootPage, unbounded)) {
      for (let element = 0; element < page.count; element++) {
        const name = bytesToLatin1(page.key(element));
        if (!page.isBucket(element)) throw new SnapshotError(`${JSON.stringify(name)} is not a bucket`);
        const value = page.value(element);
        if (value.length < bucketValueBytes)
          throw new SnapshotError(`bucket ${JSON.stringify(name)} has no root`);
        const leaves = this.leavesOfPairs(name, value);
        yield { name, pairs: pairsOf(leaves), leaves, lastKey: () => this.lastKeyOf(value) };
      }
    }
  }

  /** Call it after the pairs of all buckets were read. Errors: SnapshotError if a page is neither in use nor free. */
  checkFreePages(): void {
    const { freeListPage, pageCount } = this.meta;
    // Without a list, every page that is not in use is free.
    if (freeListPage === undefined) return;
    const bytes = this.readPage(freeListPage);
    const view = viewOf(bytes);
    if (view.getUint16(8, true) !== pageKinds.freeList) {
      throw new SnapshotError(`invalid freelist page: ${freeListPage}`);
    }
    // A count that does not fit stands in front of the list.
    const shortCount = view.getUint16(10, true);
    const isLong = shortCount === 0xffff;
    const count = isLong ? Number(view.getBigUint64(pageHeaderBytes, true)) : shortCount;
    const start = pageHeaderBytes + (isLong ? 8 : 0);
    if (start + 8 * count > bytes.length) throw new SnapshotError(`invalid freelist page: ${freeListPage}`);
    for (let at = 0; at < count; at++) {
      const id = Number(view.getBigUint64(start + 8 * at, true));
      if (id >= pageCount || !this.see(id)) throw new SnapshotError(`page ${id}: reachable freed`);
    }
    for (let id = 0; id < pageCount; id++) {
      if (this.see(id)) throw new SnapshotError(`page ${id}: unreachable unfreed`);
    }
  }

  private *leavesOfPairs(name: string, bucket: Uint8Array): Generator<Page> {
    for (const page of this.leavesOf(bucket)) {
      for (let element = 0; element < page.count; element++) {
        if (page.isBucket(element)) {
          throw new SnapshotError(`a bucket in the bucket ${JSON.stringify(name)}, which etcd never has`);
        }
      }
      yield page;
    }
  }

  private lastKeyOf(bucket: Uint8Array): Uint8Array | undefined {
    const root = rootOf(bucket);
    let page = root === 0 ? smallPage(bucket) : new Page(root, this.readPage(root));
    while (!page.isLeaf) {
      if (page.count === 0) throw new SnapshotError(`page ${page.id}: a branch without children`);
      const child = page.child(page.count - 1);
      page = new Page(child, this.readPage(child));
    }
    return page.count === 0 ? undefined : page.key(page.count - 1);
  }

  /** A small bucket has its only page after its value. */
  private *leavesOf(bucket: Uint8Array): Generator<Page> {
    const root = rootOf(bucket);
    if (root !== 0) {
      yield* this.leavesBelow(root, unbounded);
      return;
    }
    const page = smallPage(bucket);
    checkOrder(page, unbounded);
    yield page;
  }

  private *leavesBelow(id: number, bounds: Bounds): Generator<Page> {
    const page = new Page(id, this.readPage(id));
    checkOrder(page, bounds);
    if (page.isLeaf) {
      yield page;
      return;
    }
    const level = bounds.level + 1;
    if (level > levelsMax) throw new SnapshotError(`page ${id}: more than ${levelsMax} levels`);
    for (let element = 0; element < page.count; element++) {
      const to = element + 1 < page.count ? page.key(element + 1) : bounds.to;
      yield* this.leavesBelow(page.child(element), { from: page.key(element), to, level });
    }
  }

  /** A page with its overflow, which no other may contain. */
  private readPage(id: number): Uint8Array {
    const { pageBytes, pageCount } = this.meta;
    if (id >= pageCount) throw new SnapshotError(`page ${id}: out of bounds: ${pageCount}`);
    const header = viewOf(this.file.read(id * pageBytes, pageHeaderBytes));
    const ownId = header.getBigUint64(0, true);
    if (ownId !== BigInt(id)) {
      throw new SnapshotError(`Page expected to be: ${id}, but self identifies as ${ownId}`);
    }
    const pages = 1 + header.getUint32(12, true);
    if (id + pages > pageCount) throw new SnapshotError(`page ${id}: out of bounds: ${pageCount}`);
    for (let part = id; part < id + pages; part++) {
      if (!this.see(part)) throw new SnapshotError(`page ${part}: multiple references`);
    }
    return this.file.read(id * pageBytes, pages * pageBytes);
  }

  /** False if the page was seen before. */
  private see(id: number): boolean {
    const bit = 1 << (id % 8);
    const at = Math.floor(id / 8);
    const isNew = (this.seen[at]! & bit) === 0;
    this.seen[at]! |= bit;
    return isNew;
  }
}

function* pairsOf(leaves: Iterable<Page>): Generator<Pair> {
  for (const page of leaves) for (let element = 0; element < page.count; element++) yield page.pair(element);
}

/** 0: the only page stands after the value of the bucket. */
function rootOf(bucket: Uint8Array): number {
  return Number(viewOf(bucket).getBigUint64(0, true));
}

function smallPage(bucket: Uint8Array): Page {
  if (bucket.length < bucketValueBytes + pageHeaderBytes)
    throw new SnapshotError("a small bucket has no page");
  const page = new Page(0, bucket.subarray(bucketValueBytes));
  if (!page.isLeaf) throw new SnapshotError("a small bucket has another page than a leaf");
  return page;
}

function checkOrder(page: Page, { from, to }: Bounds): void {
  const { count } = page;
  if (count === 0) return;
  // A page may begin with the key that the branch above has for it.
  if (from !== undefined && compareBytes(from, page.key(0)) > 0) failOrder(page, 0);
  for (let element = 1; element < count; element++) if (!page.ascendsAt(element)) failOrder(page, element);
  if (to !== undefined && compareBytes(page.key(count - 1), to) >= 0) failOrder(page, count - 1);
}

function failOrder(page: Page, element: number): never {
  const key = Buffer.from(page.key(element)).toString("hex");
  throw new SnapshotError(`key[${element}]=(hex)${key} on page(${page.id}) is not in order`);
}

/** The valid meta page with the newer transaction. */
function newestMeta(file: FileBytes): Meta {
  const read = (at: number): Meta | string => {
    if (at + pageHeaderBytes + metaBytes > file.sizeBytes) return "invalid database";
    return decodeMeta(file.read(at + pageHeaderBytes, metaBytes));
  };
  const first = read(0);
  const sizes = typeof first === "string" ? pageSizes : [first.pageBytes];
  const metas = [first, ...sizes.map(read)].filter((meta) => typeof meta !== "string");
  const newest = metas.sort((a, b) => Number(b.transaction - a.transaction))[0];
  if (newest === undefined) throw new SnapshotError(String(first));
  if (!pageSizes.includes(newest.pageBytes)) throw new SnapshotError("invalid database");
  return newest;
}
