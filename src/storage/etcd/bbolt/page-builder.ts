/** One page of a tree while it fills. Keys and values are copied, so the caller may reuse their memory. */
import { allocateBytes, copyPooledBytes, emptyBytes } from "../../../base/bytes.js";
import {
  elementBytes,
  type PageKind,
  pageBytes,
  pageHeaderBytes,
  pageKinds,
  writePageHeader,
} from "./format.js";

export class PageBuilder {
  private count = 0;
  /** Sixteen bytes for each element, as in the page, but with positions that count from the start of `data`. */
  private readonly elements = new DataView(new ArrayBuffer(pageBytes));
  /** The keys and values, in order. */
  private data = allocateBytes(pageBytes);
  private dataBytes = 0;
  private first = emptyBytes;
  private page = allocateBytes(pageBytes);

  /** `isWritten` false: the pages are only counted, so that nothing is copied, and `take` must not be called. */
  constructor(
    private readonly kind: PageKind,
    private readonly isWritten: boolean,
  ) {}

  /** Pages that the elements take, with the overflow. */
  get pageCount(): number {
    return Math.ceil((pageHeaderBytes + this.count * elementBytes + this.dataBytes) / pageBytes);
  }

  /** A copy of the first key. */
  get firstKey(): Uint8Array {
    return this.first;
  }

  /**
   * True if the page has room for an element with this many bytes of key and value. A leaf takes any first element, and a branch any two:
   * with one child in each, the tree would have a level for each long key.
   */
  hasRoom(bytes: number): boolean {
    const used = pageHeaderBytes + this.count * elementBytes + this.dataBytes;
    const countMin = this.kind === pageKinds.branch ? 2 : 1;
    return this.count < countMin || used + elementBytes + bytes <= pageBytes;
  }

  /** The value lies in `bytes` from `start` to `end`. */
  addPair(key: Uint8Array, bytes: Uint8Array, start: number, end: number, flags: number): void {
    if (this.isWritten) {
      const at = this.count * elementBytes;
      this.elements.setUint32(at, flags, true);
      this.elements.setUint32(at + 4, this.dataBytes, true);
      this.elements.setUint32(at + 8, key.length, true);
      this.elements.setUint32(at + 12, end - start, true);
      this.copy(key, bytes.subarray(start, end));
    }
    this.countElement(key, end - start);
  }

  addChild(firstKey: Uint8Array, page: number): void {
    if (this.isWritten) {
      const at = this.count * elementBytes;
      this.elements.setUint32(at, this.dataBytes, true);
      this.elements.setUint32(at + 4, firstKey.length, true);
      this.elements.setBigUint64(at + 8, BigInt(page), true);
      this.copy(firstKey, emptyBytes);
    }
    this.countElement(firstKey, 0);
  }

  /** Begins the next page. */
  clear(): void {
    this.count = 0;
    this.dataBytes = 0;
  }

  /** Returns the page with its overflow, and begins the next one. The bytes are valid until the next call. */
  take(id: number): Uint8Array {
    const { count, elements, dataBytes, pageCount: pages } = this;
    const dataAt = pageHeaderBytes + count * elementBytes;
    if (pages * pageBytes > this.page.length) this.page = allocateBytes(pages * pageBytes);
    const page = this.page.subarray(0, pages * pageBytes);
    const view = new DataView(page.buffer, page.byteOffset, dataAt);
    writePageHeader(view, { id, kind: this.kind, count, overflow: pages - 1 });
    const positionAt = this.kind === pageKinds.leaf ? 4 : 0;
    for (let element = 0; element < count; element++) {
      const from = element * elementBytes;
      const to = pageHeaderBytes + from;
      for (let word = 0; word < elementBytes; word += 4) {
        view.setUint32(to + word, elements.getUint32(from + word, true), true);
      }
      view.setUint32(to + positionAt, dataAt - to + elements.getUint32(from + positionAt, true), true);
    }
    page.set(this.data.subarray(0, dataBytes), dataAt);
    page.fill(0, dataAt + dataBytes);
    this.clear();
    return page;
  }

  private copy(key: Uint8Array, value: Uint8Array): void {
    const valueAt = this.dataBytes + key.length;
    const end = valueAt + value.length;
    if (end > this.data.length) {
      const grown = allocateBytes(end);
      grown.set(this.data.subarray(0, this.dataBytes));
      this.data = grown;
    }
    this.data.set(key, this.dataBytes);
    this.data.set(value, valueAt);
  }

  private countElement(key: Uint8Array, valueBytes: number): void {
    if (this.count === 0) this.first = copyPooledBytes(key);
    this.dataBytes += key.length + valueBytes;
    this.count++;
  }
}
