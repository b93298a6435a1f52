/** One page of a bbolt file, checked before it is used: a damaged or foreign file must not lead outside of it. */

import { viewOf } from "../../../base/bytes.js";
import { crc32c } from "../../../base/crc32c.js";
import { SnapshotError } from "../snapshot-error.js";
import { bucketFlag, elementBytes, pageHeaderBytes, pageKinds } from "./format.js";

/** Key and value share memory with their page. */
export interface Pair {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

export class Page {
  private readonly bytes: Uint8Array;
  private readonly view: DataView;
  readonly isLeaf: boolean;
  readonly count: number;

  /** `bytes`: the page with its overflow, or a bucket inside an element. Errors: SnapshotError. */
  constructor(
    readonly id: number,
    bytes: Uint8Array,
  ) {
    // A plain Uint8Array, because `subarray` of a Buffer costs twice as much.
    this.bytes = new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
    this.view = viewOf(bytes);
    const kind = this.view.getUint16(8, true);
    if (kind !== pageKinds.leaf && kind !== pageKinds.branch) {
      throw new SnapshotError(`unexpected page type (flags: ${kind.toString(16)}) for pgId:${id}`);
    }
    this.isLeaf = kind === pageKinds.leaf;
    this.count = this.view.getUint16(10, true);
    if (pageHeaderBytes + this.count * elementBytes > bytes.length) this.failAt(0);
    for (let element = 0; element < this.count; element++) {
      const keyEnd = this.keyEnd(element);
      if (keyEnd + this.valueBytes(element) > bytes.length || keyEnd === this.keyStart(element)) {
        this.failAt(element);
      }
    }
  }

  /** Shares memory with the page, like `value`. */
  key(element: number): Uint8Array {
    return this.bytes.subarray(this.keyStart(element), this.keyEnd(element));
  }

  value(element: number): Uint8Array {
    const start = this.keyEnd(element);
    return this.bytes.subarray(start, start + this.valueBytes(element));
  }

  pair(element: number): Pair {
    return { key: this.key(element), value: this.value(element) };
  }

  /** Continues a CRC32C with each key and its value. They lie in a row unless the file is unusual, and then take one call. */
  checksum(previous: number): number {
    let checksum = previous;
    let start = 0;
    let end = 0;
    for (let element = 0; element < this.count; element++) {
      if (this.keyStart(element) !== end) {
        checksum = crc32c(this.bytes, checksum, start, end);
        start = this.keyStart(element);
      }
      end = this.keyEnd(element) + this.valueBytes(element);
    }
    return crc32c(this.bytes, checksum, start, end);
  }

  /** True if the key of an element is greater than that of the element before it. */
  ascendsAt(element: number): boolean {
    const { bytes } = this;
    const previousEnd = this.keyEnd(element - 1);
    const end = this.keyEnd(element);
    let previous = this.keyStart(element - 1);
    let at = this.keyStart(element);
    while (previous < previousEnd && at < end && bytes[previous] === bytes[at]) {
      previous++;
      at++;
    }
    return at < end && (previous === previousEnd || bytes[previous]! < bytes[at]!);
  }

  isBucket(element: number): boolean {
    return (this.view.getUint32(pageHeaderBytes + element * elementBytes, true) & bucketFlag) !== 0;
  }

  /** The page below an element of a branch. */
  child(element: number): number {
    return Number(this.view.getBigUint64(pageHeaderBytes + element * elementBytes + 8, true));
  }

  private keyStart(element: number): number {
    const fields = this.fieldsAt(element);
    return pageHeaderBytes + element * elementBytes + this.view.getUint32(fields, true);
  }

  private keyEnd(element: number): number {
    return this.keyStart(element) + this.view.getUint32(this.fieldsAt(element) + 4, true);
  }

  private valueBytes(element: number): number {
    return this.isLeaf ? this.view.getUint32(this.fieldsAt(element) + 8, true) : 0;
  }

  /** Where the position of the key is. A leaf element has its flags before it. */
  private fieldsAt(element: number): number {
    return pageHeaderBytes + element * elementBytes + (this.isLeaf ? 4 : 0);
  }

  private failAt(element: number): never {
    throw new SnapshotError(`page ${this.id}: element ${element} of ${this.count} lies outside of the page`);
  }
}
