/** etcd's database file, through the readers of `snapshot status`, `hashkv`, a restore and backups. The first byte chooses one. */

import { finish } from "../../../src/base/async/steps.js";
import { viewOf } from "../../../src/base/bytes.js";
import { encodeLease, Lease } from "../../../src/core/lease/lease.js";
import {
  revisionKeyBytes,
  revisionKeyMemory,
  writeRevisionKey,
} from "../../../src/core/mvcc/revision-key.js";
import {
  decodeMeta,
  metaBytes,
  metaChecksum,
  pageBytes,
  pageHeaderBytes,
} from "../../../src/storage/etcd/bbolt/format.js";
import type { FileBytes } from "../../../src/storage/etcd/bbolt/reader.js";
import { DatabaseWriter, metaPages } from "../../../src/storage/etcd/bbolt/writer.js";
import { encodeUint64, metaKeys } from "../../../src/storage/etcd/etcd-schema.js";
import { importSnapshot } from "../../../src/storage/etcd/import-snapshot.js";
import { SnapshotError } from "../../../src/storage/etcd/snapshot-error.js";
import { snapshotHash } from "../../../src/storage/etcd/snapshot-hash.js";
import { positionOf } from "../../../src/storage/etcd/snapshot-position.js";
import { snapshotStatus } from "../../../src/storage/etcd/snapshot-status.js";
import { fileBytes } from "../../storage/etcd/database-file.js";
import { revisions } from "../samples.js";
import { choose, chosenSeed, type FuzzTarget } from "../target.js";

const nowhere = { append() {}, setState() {} };
const readers = [
  snapshotStatus,
  positionOf,
  (file: FileBytes) => snapshotHash(file, 0),
  (file: FileBytes) => finish(importSnapshot(file, nowhere, { keepsEmptyRecords: true, importOther() {} })),
];

/** The records of 20 rounds need a branch page. */
function database(rounds: number): Buffer {
  const pages: Buffer[] = [];
  const writer = new DatabaseWriter((bytes) => pages.push(Buffer.from(bytes)));
  const key = revisionKeyMemory();
  for (let round = 0; round < rounds; round++) {
    for (const { main, sub, tombstone, keyValue } of revisions) {
      writeRevisionKey(key, 4 * round + main, sub);
      writer.bucket("key").add(tombstone ? key : key.subarray(0, revisionKeyBytes), keyValue);
    }
  }
  writer.bucket("meta").add(Buffer.from(metaKeys.index), encodeUint64(9));
  writer.bucket("meta").add(Buffer.from(metaKeys.scheduledCompaction), key.subarray(0, revisionKeyBytes));
  writer.bucket("lease").add(encodeUint64(7), encodeLease(new Lease(7n, 60)));
  return Buffer.concat([...metaPages(writer.finish()), ...pages]);
}

export const target: FuzzTarget = {
  seeds: () => readers.flatMap((_, at) => [1, 20].map((rounds) => chosenSeed(at, database(rounds)))),
  repair(input) {
    for (const page of [0, 1]) {
      const meta = input.subarray(1 + page * pageBytes + pageHeaderBytes).subarray(0, metaBytes);
      if (meta.length === metaBytes && decodeMeta(meta) === "checksum error")
        meta.writeBigUInt64LE(metaChecksum(viewOf(meta)), metaBytes - 8);
    }
  },
  parse(input) {
    const [read, file] = choose(readers, input);
    read(fileBytes(file));
  },
  errors: [SnapshotError],
};
