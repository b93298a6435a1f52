/** The result of an applied entry. It answers the request that waits at the member that proposed the entry. */

import type { LeaseId, Revision } from "../../base/brand.js";
import type { Permission } from "../../gen/auth.js";
import type { AutomaticChange } from "../../gen/lifecycle.js";
import type { KeyList } from "../mvcc/key-index/indexed-keys.js";
import type { DeleteRangeResult, PutResult, TxnResult } from "../mvcc/results.js";
import type { AlarmRecord } from "./alarms.js";
import type { RequestField } from "./raft-request.js";

export type ApplyResult =
  | { readonly kind: "put"; readonly put: PutResult }
  | { readonly kind: "deleteRange"; readonly deleteRange: DeleteRangeResult }
  | { readonly kind: "txn"; readonly txn: TxnResult }
  | { readonly kind: "compaction"; readonly revision: Revision }
  | { readonly kind: "alarm"; readonly alarms: readonly AlarmRecord[] }
  | { readonly kind: "leaseGrant"; readonly id: LeaseId; readonly ttlSeconds: number }
  /** `keys`: those that were attached to the lease and deleted with it. Read them before the next compaction. */
  | {
      readonly kind: "leaseRevoke";
      readonly id: LeaseId;
      readonly keys: KeyList;
      readonly revision: Revision;
    }
  | { readonly kind: "authStatus"; readonly enabled: boolean; readonly authRevision: Revision }
  /** A user has logged in, at this auth revision. `token` is empty where tokens are signed. */
  | { readonly kind: "loggedIn"; readonly token: string; readonly authRevision: Revision }
  /** Names of users or roles. */
  | { readonly kind: "names"; readonly names: readonly string[] }
  | { readonly kind: "permissions"; readonly permissions: readonly Permission[] }
  /** `change`: what the leader is about to do, if the entry says that. */
  | { readonly kind: "selfManaged"; readonly change: AutomaticChange | undefined }
  /** Applied, with nothing to return (member attributes, cluster version, lease checkpoints). */
  | { readonly kind: "done" };

interface ResultKinds {
  readonly [RequestField.Put]: "put";
  readonly [RequestField.DeleteRange]: "deleteRange";
  readonly [RequestField.Txn]: "txn";
  readonly [RequestField.Compaction]: "compaction";
  readonly [RequestField.Alarm]: "alarm";
  readonly [RequestField.LeaseGrant]: "leaseGrant";
  readonly [RequestField.LeaseRevoke]: "leaseRevoke";
  readonly [RequestField.AuthStatus]: "authStatus";
  readonly [RequestField.Authenticate]: "loggedIn";
  readonly [RequestField.AuthUserGet]: "names";
  readonly [RequestField.AuthUserList]: "names";
  readonly [RequestField.AuthRoleList]: "names";
  readonly [RequestField.AuthRoleGet]: "permissions";
  readonly [RequestField.Lifecycle]: "selfManaged";
}

export type ResultOf<Field extends RequestField> = Extract<
  ApplyResult,
  { readonly kind: Field extends keyof ResultKinds ? ResultKinds[Field] : "done" }
>;
