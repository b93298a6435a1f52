/**
 * Ranges in transactions that write, while the cluster works at a version below 3.7 and has members of etcd. Those look at such a range
 * only where the client waits: the others drop it, and with it the checks of its revision and permission. So one member can
 * refuse a transaction that all others apply.
 *
 * An entry that a member of etcd proposed has no client here, and its ranges are dropped as in the other members. Our own members
 * nest each range in a transaction of its own, which no release drops.
 */
import { oldestClusterVersion } from "../../base/etcd/version.js";
import { ProtoReader, ProtoWriter, wireBytes } from "../../base/protobuf/protowire.js";
import { isVersionAbove } from "../membership/cluster-version.js";
import type { Membership } from "../membership/membership.js";
import type { RequestOp, TxnRequest } from "../mvcc/requests.js";
import type { ResponseOp, TxnResult } from "../mvcc/results.js";

/** The first version at which all members check the same. */
const sameChecks = "3.7.0";

type Cluster = Pick<Membership, "hasEtcd" | "clusterVersion">;

/** True if a member may drop ranges. So it is in a new cluster, whose releases are not known until all members were heard. */
export function needsNesting({ hasEtcd, clusterVersion = oldestClusterVersion }: Cluster): boolean {
  return hasEtcd && isVersionAbove(sameChecks, clusterVersion);
}

/**
 * While the releases are not known, ranges are checked. With etcd 3.7, all members then agree. With an earlier one and a range that
 * fails, no choice of ours agrees with all: the member at which the client waits refuses it, and the others do not.
 */
export function dropsRanges(cluster: Cluster): boolean {
  return needsNesting(cluster) && (cluster.clusterVersion ?? oldestClusterVersion) !== oldestClusterVersion;
}

export function withoutRanges({ compares, success, failure }: TxnRequest): TxnRequest {
  const isKept = ({ kind }: RequestOp): boolean => kind !== "range";
  return { compares, success: success.filter(isKept), failure: failure.filter(isKept) };
}

const successField = 2;
const rangeTag = 1 * 8 + wireBytes;
const txnField = 4;

/** The same transaction, which must be canonical, with each range nested in one of its own. `unnestResult` undoes that in the answer. */
export function nestRanges(txn: Uint8Array): Uint8Array {
  const reader = new ProtoReader(txn);
  const writer = new ProtoWriter(txn.length + 64);
  while (reader.more) {
    const field = reader.tag() >>> 3;
    const part = reader.slice();
    const isRange = field !== 1 && part.length > 0 && new ProtoReader(part).tag() === rangeTag;
    writer.bytesFieldAlways(field, isRange ? nested(part) : part);
  }
  return writer.finish();
}

function nested(op: Uint8Array): Uint8Array {
  const txn = new ProtoWriter(op.length + 8).bytesFieldAlways(successField, op).finish();
  return new ProtoWriter(txn.length + 8).bytesFieldAlways(txnField, txn).finish();
}

export function unnestResult(request: TxnRequest, result: TxnResult): TxnResult {
  const ops = result.succeeded ? request.success : request.failure;
  const responses = result.responses.map((response, at): ResponseOp => {
    if (ops[at]?.kind !== "range" || response.kind !== "txn") return response;
    return response.result.responses[0]!;
  });
  return { ...result, responses };
}
