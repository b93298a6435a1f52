/**
 * Receives the snapshot that an etcd leader sends to a member: the size of its message in 8 bytes, the message, and then its
 * whole database file. The pages of that file are in no order, so it is saved first, and then read into a store of ours.
 */
import type { Index, MemberId } from "../../base/brand.js";
import { bytesToLatin1, emptyBytes, utf8Bytes, utf8Text } from "../../base/bytes.js";
import { confStateKey } from "../../core/member/replicated-state.js";
import { encodeMember, idKey } from "../../core/membership/member-record.js";
import {
  clusterVersionKey,
  downgradeKey,
  Membership,
  memberPrefix,
} from "../../core/membership/membership.js";
import { removedPrefix } from "../../core/membership/removed-members.js";
import type { RevisionStore } from "../../core/ports/revision-store.js";
import { encodeConfState } from "../../core/raft/codec.js";
import type { SnapshotMessage } from "../../core/raft/message.js";
import type { RevisionStoreDeps } from "../leveldb/store-deps.js";
import { receiveStore, type SnapshotOnDisk } from "../snapshot/receive-snapshot.js";
import { saveStream } from "../write-parts.js";
import { EtcdFile } from "./etcd-file.js";
import {
  decodeDowngradeJson,
  decodeMemberJson,
  downgradeKey as etcdDowngradeKey,
  clusterVersionKey as etcdVersionKey,
} from "./etcd-schema.js";
import { fillStore, flushStore } from "./fill-store.js";
import type { ImportChoices } from "./import-snapshot.js";
import { SnapshotError } from "./snapshot-error.js";
import { readSnapshotHead } from "./snapshot-head.js";
import { positionOf } from "./snapshot-position.js";

interface EtcdSnapshot {
  /** The Raft message, without the data that etcd 3.5 needs. */
  readonly message: SnapshotMessage;
  readonly snapshot: SnapshotOnDisk;
}

/**
 * `body` is that of `POST /raft/snapshot`, and `directory` that of the store in use, as for `receiveSnapshot`. Answer the request
 * only after this: until then, etcd keeps the log entries that the member needs next. Memory holds a few megabytes of the file; the
 * disk holds it twice. Errors: SnapshotError and ProtoError if the body is malformed, and those of the store and of `body`. They
 * leave no files.
 */
export async function receiveEtcdSnapshot(
  directory: string,
  body: AsyncIterable<Uint8Array>,
  deps: RevisionStoreDeps,
): Promise<EtcdSnapshot> {
  const { message, store: sent } = await readSnapshotHead(body);
  const snapshot = await receiveStore(directory, deps, async (store, path) => {
    await saveStream(path, sent);
    const file = new EtcdFile(path);
    try {
      await joinStore(file, store, message);
    } finally {
      file.close();
    }
  });
  const { metadata } = message.snapshot;
  return { message: { ...message, snapshot: { data: emptyBytes, metadata } }, snapshot };
}

/** Fills `store` with everything that a member of the same cluster has at that position in the log. */
async function joinStore(
  file: EtcdFile,
  store: RevisionStore,
  { to, snapshot }: SnapshotMessage,
): Promise<void> {
  const { index, term, confState } = snapshot.metadata;
  // An entry without effect on the file may leave its index behind. If it is ahead, entries would be applied twice.
  const { applied } = positionOf(file);
  if (applied.index > index) {
    throw new SnapshotError(`the snapshot of index ${index} has a file of index ${applied.index}`);
  }
  const choices = { keepsEmptyRecords: true, importOther: importCluster(to, index) };
  await fillStore(file, store, { index, term }, choices);
  // Some releases of etcd forgot to store that a member was promoted or removed. Raft's roles are right.
  new Membership({ records: store }).follow(confState);
  store.setState(confStateKey, encodeConfState(confState));
  await flushStore(store, { index, term });
}

/**
 * The limits that a restored backup of ours may have left in the file are not those of an etcd cluster. The file does not say
 * which members run etcd. The sender does, so all but `own` count as such until their links show another program
 * (member/cluster/member-programs.ts).
 */
const importCluster =
  (own: MemberId, index: Index): ImportChoices["importOther"] =>
  (bucket, { key, value }, target) => {
    const name = bytesToLatin1(key);
    if (bucket === "members") {
      const member = decodeMemberJson(utf8Text(value));
      target.setState(idKey(memberPrefix, member.id), encodeMember(member, member.id === own ? 0 : index));
    } else if (bucket === "members_removed") {
      target.setState(idKey(removedPrefix, BigInt(`0x${name}`)), emptyBytes);
    } else if (bucket === "cluster" && name === etcdVersionKey) {
      target.setState(clusterVersionKey, value);
    } else if (bucket === "cluster" && name === etcdDowngradeKey) {
      const version = decodeDowngradeJson(utf8Text(value));
      if (version !== undefined) target.setState(downgradeKey, utf8Bytes(version));
    }
  };
