/** Which member of which cluster a log belongs to: written once, when the log is founded, into its metadata. */
import { DamageError } from "../../base/etcd/errors.js";
import { Metadata } from "../../gen/etcdserver.js";
import type { MemberIdentity } from "../settings.js";

/** `dataId`: of the data that the log belongs to. */
export function encodeIdentity({ memberId, clusterId }: MemberIdentity, dataId: string): Uint8Array {
  return Metadata.encode({ NodeID: memberId, ClusterID: clusterId, dataId }).finish();
}

/** Throws DamageError where the metadata names no member. */
export function decodeIdentity(bytes: Uint8Array): MemberIdentity & { readonly dataId: string | undefined } {
  const { NodeID, ClusterID, dataId } = Metadata.decode(bytes);
  if (NodeID === undefined || NodeID === 0n || ClusterID === undefined) {
    throw new DamageError("the metadata of the Raft log names no member");
  }
  return { memberId: NodeID, clusterId: ClusterID, dataId: dataId || undefined };
}
