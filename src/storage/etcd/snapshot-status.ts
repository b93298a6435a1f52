/** What `etcdutl snapshot status` says about a file. It reads and checks all of it. */
import type { Revision } from "../../base/brand.js";
import { bytesToLatin1, latin1ToBytes } from "../../base/bytes.js";
import { crc32c } from "../../base/crc32c.js";
import { storedKey } from "../../core/mvcc/key-value.js";
import type { Page } from "./bbolt/page.js";
import { DatabaseReader, type FileBytes } from "./bbolt/reader.js";
import { metaKeys } from "./etcd-schema.js";
import { revisionOf } from "./revision-of.js";
import { SnapshotError } from "./snapshot-error.js";

export interface SnapshotStatus {
  /** CRC32C over the names, keys and values of all buckets. */
  readonly hash: number;
  readonly revision: Revision;
  /** Keys that exist at that revision. */
  readonly totalKey: number;
  readonly totalSize: number;
  /** Empty for files of etcd before 3.6. */
  readonly version: string;
}

/** Errors: SnapshotError. */
export function snapshotStatus(file: FileBytes): SnapshotStatus {
  const reader = DatabaseReader.open(file);
  try {
    return readStatus(reader);
  } catch (error) {
    if (!(error instanceof SnapshotError)) throw error;
    throw new SnapshotError(`snapshot file integrity check failed. 1 errors found.\n${error.message}`);
  }
}

function readStatus(reader: DatabaseReader): SnapshotStatus {
  let hash = 0;
  let revision: Revision = 0;
  let version = "";
  const keys = new Set<string>();
  for (const { name, leaves } of reader.buckets()) {
    hash = crc32c(latin1ToBytes(name), hash);
    for (const page of leaves) {
      hash = page.checksum(hash);
      if (name === "key") revision = noteKeys(page, keys) ?? revision;
      else if (name === "meta") version = versionIn(page) ?? version;
    }
  }
  reader.checkFreePages();
  return { hash, revision, totalKey: keys.size, totalSize: reader.sizeBytes, version };
}

/** Applies the puts and deletes of a page to `keys`. Returns the last revision, if there is any. */
function noteKeys(page: Page, keys: Set<string>): Revision | undefined {
  let revision: Revision | undefined;
  for (let element = 0; element < page.count; element++) {
    const { main, tombstone, keyValue } = revisionOf(page.pair(element));
    revision = main;
    if (tombstone) keys.delete(storedKey(keyValue));
    else keys.add(storedKey(keyValue));
  }
  return revision;
}

function versionIn(page: Page): string | undefined {
  for (let element = 0; element < page.count; element++)
    if (bytesToLatin1(page.key(element)) === metaKeys.storageVersion)
      return bytesToLatin1(page.value(element));
  return undefined;
}
