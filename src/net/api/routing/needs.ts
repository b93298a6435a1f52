/** What each call needs from the member that serves it, derived from its row. */
import { StoreError } from "../../../base/etcd/errors.js";
import { isTxnReadOnly, isTxnSerializable } from "../../../core/mvcc/checks.js";
import type { TxnRequest } from "../../../core/mvcc/requests.js";
import type { MethodPath } from "../../../gen/descriptors.js";
import type { CallRow } from "../call-row.js";
import type { Received } from "../received.js";
import type { Need } from "./decide.js";

type Row = Pick<CallRow<unknown>, "path" | "needs" | "keys" | "logged">;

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

/** `request`: decoded; undefined for a stream of requests. */
export function needOf(row: Row, request: unknown): Need {
  const { path, needs, keys, logged } = row;
  if (!isRouted(row)) return "member";
  const exception = exceptions[path];
  if (exception !== undefined) return exception;
  const needsVoter = typeof needs.voter === "function" ? needs.voter(request) : needs.voter;
  const txn = txnIn(path, request);
  if (!needsVoter || (txn !== undefined && isTxnSerializable(txn))) return "copy";
  // Only the primary's leader knows the time that a lease has left.
  if (keys !== undefined || path.startsWith("/etcdserverpb.Lease/")) return "primary";
  return logged === "refusals" ? "quorum" : "primary";
}

/** True if a second attempt of a unary call does no harm, whatever became of the first. */
export function isRepeatable(row: Row, request: unknown): boolean {
  const txn = txnIn(row.path, request);
  if (txn !== undefined) return isTxnReadOnly(txn);
  return row.logged === "refusals" || needOf(row, request) === "preferPrimary";
}

function txnIn(path: MethodPath, request: unknown): TxnRequest | undefined {
  if (path !== "/etcdserverpb.KV/Txn") return undefined;
  const { message } = request as Received<TxnRequest | StoreError>;
  return message instanceof StoreError ? undefined : message;
}
