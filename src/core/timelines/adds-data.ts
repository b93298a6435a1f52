/** Which entries a member without free space must still take: all that add no data, because deletes and compactions free its disk. */
import { StoreError } from "../../base/etcd/errors.js";
import { ProtoError } from "../../base/protobuf/protowire.js";
import { StandbyEntry } from "../../gen/quorate.js";
import { decodeRaftRequest, RequestField } from "../apply/raft-request.js";
import { isTxnAdding } from "../mvcc/checks.js";
import { decodeTxnRequest } from "../mvcc/codec.js";
import { type Entry, EntryType } from "../raft/types.js";

/** True for the requests that the quota refuses, and for their copies at a standby. */
export function addsData({ type, data }: Pick<Entry, "type" | "data">): boolean {
  if (type !== EntryType.Normal) return false;
  try {
    const { field, body } = decodeRaftRequest(data);
    if (field === RequestField.Txn) return isTxnAdding(decodeTxnRequest(body));
    if (field === RequestField.Standby) return stepAddsData(StandbyEntry.decode(body).step);
    return field === RequestField.Put || field === RequestField.LeaseGrant;
  } catch (error) {
    // Such an entry has no effect.
    if (error instanceof ProtoError || error instanceof StoreError) return false;
    throw error;
  }
}

export function stepAddsData(step: StandbyEntry["step"]): boolean {
  if (step?.$case === "followed") return addsData({ type: EntryType.Normal, data: step.value.data });
  return step?.$case === "revisions" || step?.$case === "records";
}
