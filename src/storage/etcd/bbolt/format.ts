/**
 * The file format of bbolt, the database of etcd. All numbers are little-endian.
 *
 *   page 0, 1   meta pages: the root of the tree and the number of pages; the valid one with the newer transaction counts
 *   others      16 bytes header, 16 bytes for each element, then the keys and values of the elements
 *
 * A page that does not fit into `pageBytes` takes the pages after it too ("overflow"). A leaf element has a key and a
 * value. A branch element has the first key of a child page, and the number of that page. A bucket is a tree of its own;
 * the root tree has its name as a key and the page of its root in the value. Source: go.etcd.io/bbolt, internal/common.
 */
import { allocateBytes, viewOf } from "../../../base/bytes.js";

/** The size of the pages that we write. A file names its own. */
export const pageBytes = 4_096;
export const pageHeaderBytes = 16;
export const elementBytes = 16;
/** The flag of a leaf element whose value is a bucket. */
export const bucketFlag = 1;
export const bucketValueBytes = 16;
/** The page number that stands for "the free pages are not listed". */
const noFreeList = 0xffff_ffff_ffff_ffffn;

export const pageKinds = { branch: 0x01, leaf: 0x02, meta: 0x04, freeList: 0x10 } as const;
export type PageKind = (typeof pageKinds)[keyof typeof pageKinds];

export interface Meta {
  readonly pageBytes: number;
  readonly rootPage: number;
  readonly freeListPage: number | undefined;
  /** Pages in the file, with both meta pages. */
  readonly pageCount: number;
  readonly transaction: bigint;
}

export const metaBytes = 64;
const magic = 0xed0cdaed;
const formatVersion = 2;
const checksumAt = 56;

export function writePageHeader(
  view: DataView,
  page: { readonly id: number; readonly kind: PageKind; readonly count: number; readonly overflow: number },
): void {
  view.setBigUint64(0, BigInt(page.id), true);
  view.setUint16(8, page.kind, true);
  view.setUint16(10, page.count, true);
  view.setUint32(12, page.overflow, true);
}

/** Page 0 or 1 of a file, in new memory. */
export function encodeMetaPage(id: 0 | 1, meta: Meta): Uint8Array {
  const bytes = allocateBytes(meta.pageBytes).fill(0);
  writePageHeader(viewOf(bytes), { id, kind: pageKinds.meta, count: 0, overflow: 0 });
  const view = viewOf(bytes.subarray(pageHeaderBytes, pageHeaderBytes + metaBytes));
  view.setUint32(0, magic, true);
  view.setUint32(4, formatVersion, true);
  view.setUint32(8, meta.pageBytes, true);
  view.setBigUint64(16, BigInt(meta.rootPage), true);
  view.setBigUint64(32, meta.freeListPage === undefined ? noFreeList : BigInt(meta.freeListPage), true);
  view.setBigUint64(40, BigInt(meta.pageCount), true);
  view.setBigUint64(48, meta.transaction, true);
  view.setBigUint64(checksumAt, metaChecksum(view), true);
  return bytes;
}

/** Reads the 64 bytes after the header of a meta page. Returns bbolt's error text where they are not valid. */
export function decodeMeta(bytes: Uint8Array): Meta | string {
  const view = viewOf(bytes);
  if (view.getUint32(0, true) !== magic) return "invalid database";
  if (view.getUint32(4, true) !== formatVersion) return "version mismatch";
  if (view.getBigUint64(checksumAt, true) !== metaChecksum(view)) return "checksum error";
  const freeListPage = view.getBigUint64(32, true);
  return {
    pageBytes: view.getUint32(8, true),
    rootPage: Number(view.getBigUint64(16, true)),
    freeListPage: freeListPage === noFreeList ? undefined : Number(freeListPage),
    pageCount: Number(view.getBigUint64(40, true)),
    transaction: view.getBigUint64(48, true),
  };
}

/** The value of a bucket in the root tree. */
export function encodeBucketValue(rootPage: number): Uint8Array {
  const bytes = allocateBytes(bucketValueBytes).fill(0);
  viewOf(bytes).setBigUint64(0, BigInt(rootPage), true);
  return bytes;
}

/** FNV-1a with 64 bits, over all fields before the checksum. */
export function metaChecksum(meta: DataView): bigint {
  let hash = 0xcbf2_9ce4_8422_2325n;
  for (let at = 0; at < checksumAt; at++) {
    hash = BigInt.asUintN(64, (hash ^ BigInt(meta.getUint8(at))) * 0x100_0000_01b3n);
  }
  return hash;
}
