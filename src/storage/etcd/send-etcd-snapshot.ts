/** The snapshot that a leader of ours sends to an etcd member, of any release from 3.5 on: see receive-etcd-snapshot.ts. */
import { bytesToLatin1, utf8Bytes } from "../../base/bytes.js";
import { oldestClusterVersion } from "../../base/etcd/version.js";
import { confStateKey } from "../../core/member/replicated-state.js";
import { decodeMember, type MemberRecord } from "../../core/membership/member-record.js";
import { clusterVersionKey, memberPrefix } from "../../core/membership/membership.js";
import { removedPrefix } from "../../core/membership/removed-members.js";
import type { StoreView } from "../../core/ports/revision-store.js";
import { decodeConfState } from "../../core/raft/codec.js";
import type { SnapshotMessage } from "../../core/raft/message.js";
import { type ConfState, emptyConfState } from "../../core/raft/types.js";
import { openSnapshot } from "./snapshot.js";
import { encodeSnapshotHead } from "./snapshot-head.js";
import { type ClusterRecords, encodeV2Store } from "./v2-store.js";

interface EtcdSnapshotBody {
  /** The body of `POST /raft/snapshot`. Errors: DamageError. */
  chunks(): AsyncIterable<Uint8Array>;
}

/**
 * Finds the layout, which takes a while: begin the request afterwards, because etcd ends one that pauses for 5 s. The
 * view is a `StoreSnapshot`, for example, and must stay open until the last chunk was read. Its position in the log and its
 * configuration replace those of `message`. Errors: DamageError.
 */
export async function openEtcdSnapshot(message: SnapshotMessage, view: StoreView): Promise<EtcdSnapshotBody> {
  const { confState, ...cluster } = await clusterOf(view);
  const snapshot = { data: utf8Bytes(encodeV2Store(cluster)), metadata: { ...view.applied, confState } };
  const head = encodeSnapshotHead({ ...message, snapshot });
  const file = await openSnapshot(view, cluster.clusterVersion);
  return {
    async *chunks() {
      yield head;
      yield* file.pages();
    },
  };
}

async function clusterOf(view: StoreView): Promise<ClusterRecords & { readonly confState: ConfState }> {
  const members: MemberRecord[] = [];
  const removed: bigint[] = [];
  // A new cluster has none until all members were heard. The receiver may be the one that was not, and of any release.
  let clusterVersion = oldestClusterVersion;
  let confState = emptyConfState;
  for await (const slice of view.state()) {
    for (const [key, value] of slice) {
      if (key.startsWith(memberPrefix)) members.push(decodeMember(value));
      else if (key.startsWith(removedPrefix)) removed.push(BigInt(`0x${key.slice(removedPrefix.length)}`));
      else if (key === clusterVersionKey) clusterVersion = bytesToLatin1(value);
      else if (key === confStateKey) confState = decodeConfState(value);
    }
  }
  return { members, removed, clusterVersion, confState };
}
