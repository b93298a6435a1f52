/** What each call needs from the member that serves it, derived from its row. */
import { StoreError } from "../../../base/etcd/errors.js";
import { isTxnSerializable } from "../../../core/mvcc/checks.js";
import type { TxnRequest } from "../../../core/mvcc/requests.js";
import type { MethodPath } from "../../../gen/descriptors.js";
import type { RpcMethod } from "../../../http2/rpc.js";
import type { CallRow } from "../call-row.js";
import type { ReceivedRequest } from "../received.js";

/** What a call needs from the member that serves it. */
export type Need =
  /** This member itself: its status, its health, the list of members. Such a call is never passed on. */
  | "member"
  /** A copy of the store, however old: a serializable read. */
  | "copy"
  /** A copy that receives new writes: a watch. */
  | "updates"
  /** A quorum of this cluster, which may be a standby: a read of users or roles. */
  | "quorum"
  /** A quorum too, but better that of the primary: a login, whose token goes with the writes. */
  | "preferPrimary"
  /** A quorum of the primary: writes, linearizable reads and keep-alives. */
  | "primary";

type Row = Pick<CallRow<unknown>, "path" | "needs" | "keys" | "effect">;

/** The services about the contents of the store. All others are about a member or its own cluster. */
const ofStore =
  /^\/(?:etcdserverpb\.(?:KV|Watch|Lease|Auth)|v3lockpb\.Lock|v3electionpb\.Election|quorate\.v1\.(?:Limits|Timelines))\//;

const exceptions: Partial<Record<MethodPath, Need>> = {
  "/etcdserverpb.Watch/Watch": "updates",
  "/etcdserverpb.Lease/LeaseLeases": "quorum",
  "/etcdserverpb.Auth/Authenticate": "preferPrimary",
  // It must be answered by the cluster that answers the client's reads.
  "/quorate.v1.Timelines/TimelineCheck": "preferPrimary",
};

/** False if all calls of the method need this member, so that they are never routed. */
export function isRouted({ path, keys }: Row): boolean {
  return ofStore.test(path) || keys !== undefined;
}

/** True for streams of requests, and for the lock and election services, whose calls wait for other clients. */
export function isLongLived(method: Pick<RpcMethod, "kind"> & { readonly failsAsClient?: boolean }): boolean {
  return method.kind === "bidi" || method.failsAsClient === true;
}

/** `request`: decoded; undefined for a stream of requests. */
export function needOf(row: Row, request: unknown): Need {
  const { path, needs, keys } = row;
  if (!isRouted(row)) return "member";
  const exception = exceptions[path];
  if (exception !== undefined) return exception;
  const needsVoter = typeof needs.voter === "function" ? needs.voter(request) : needs.voter;
  const txn = txnIn(path, request);
  if (!needsVoter || (txn !== undefined && isTxnSerializable(txn))) return "copy";
  // Only the primary's leader knows the time that a lease has left.
  if (keys !== undefined || path.startsWith("/etcdserverpb.Lease/")) return "primary";
  return isRepeatable(row, request) ? "quorum" : "primary";
}

/** True if a second attempt of a unary call does no harm, whatever became of the first. */
export function isRepeatable({ effect }: Row, request: unknown): boolean {
  return (typeof effect === "function" ? effect(request) : effect) === "read";
}

function txnIn(path: MethodPath, request: unknown): TxnRequest | undefined {
  if (path !== "/etcdserverpb.KV/Txn") return undefined;
  const { message } = request as ReceivedRequest<TxnRequest | StoreError>;
  return message instanceof StoreError ? undefined : message;
}
