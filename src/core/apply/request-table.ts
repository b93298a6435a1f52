/**
 * One row for each request in the log. Whatever looks at an entry without applying it asks this table: a standby and the backups, the audit
 * log, the log of slow requests, and the leader before it commits. So a new request does not compile before all of that is decided.
 *
 * Example: a put concerns the store, so a standby applies it too, and refuses it from its own clients. It names one key, and touches no more.
 */

import { latin1ToBytes } from "../../base/bytes.js";
import { type KeySpan, oneKey } from "../../base/collections/key-interval.js";
import { limits } from "../../base/limits.js";
import { AlarmRequest, AlarmRequest_AlarmAction } from "../../gen/etcdserver.js";
import type { LeaseTable } from "../lease/lease-table.js";
import { decodeDeleteRangeRequest, decodePutRequest, decodeTxnRequest } from "../mvcc/codec.js";
import type { MvccStore } from "../mvcc/store.js";
import { decodeLeaseId } from "./lease-requests.js";
import { type OwnField, RequestField } from "./raft-request.js";
import type { ApplyResult } from "./result.js";
import { changedByTxn, countInSpan, countInTxn, keysOfTxn } from "./txn-keys.js";

/**
 * "store": what it changes is in the store, which other clusters have too. "members": it is about this cluster alone, its members and its
 * replication role. "nothing": it changes nothing that lasts. A login is such a request: each cluster with the store takes its own ones,
 * and also knows those of the primary.
 */
type Concern = "store" | "members" | "nothing";

/** How to read the keys of a request, and nothing else of it: the audit log and the log of slow requests never show a value. */
interface RequestKeys {
  /** The keys in the request; the first one of each range. */
  readonly named: (body: Uint8Array) => readonly Uint8Array[];
  /** `result`: of this request. */
  readonly changed: (body: Uint8Array, result: ApplyResult) => readonly KeySpan[];
}

export interface CountedState {
  readonly store: MvccStore;
  readonly leases: LeaseTable;
}

interface RequestRow {
  readonly concerns: Concern | ((body: Uint8Array) => Concern);
  readonly keys: RequestKeys | "none";
  /** Estimates how many keys a request touches, if it may take long. Many keys take several steps. */
  readonly touched: ((body: Uint8Array, state: CountedState) => number) | "few";
}

/** A request that etcd does not know (own-requests.ts). */
export interface OwnRequest extends RequestRow {
  /** The subject of a sentence in an error: "usage limits". */
  readonly subject: string;
  /**
   * What a member needs to know it. A member with a lower feature version would skip the entry, and have another state for ever. So such a request
   * is refused until all members have the feature version. Afterwards the log has the feature version (`Membership.featureVersion`), and members below it are not
   * spoken with: also one that joins later, or starts again with an older release.
   *
   * Stores keep these numbers, so they never change. A request that a published release does not know takes the next number.
   */
  readonly featureVersion: number;
}

const ofStore = { concerns: "store", keys: "none", touched: "few" } as const;
const ofMembers = { concerns: "members", keys: "none", touched: "few" } as const;
const withoutEffect = { concerns: "nothing", keys: "none", touched: "few" } as const;

type Row<Field> = Field extends OwnField ? OwnRequest : RequestRow;

export const requestTable: { readonly [Field in RequestField]: Row<Field> } = {
  [RequestField.V2]: withoutEffect,
  // No member proposes it.
  [RequestField.Range]: withoutEffect,
  [RequestField.Put]: {
    concerns: "store",
    keys: {
      named: (body) => [decodePutRequest(body).key],
      changed: (body) => [oneKey(decodePutRequest(body).key)],
    },
    touched: "few",
  },
  [RequestField.DeleteRange]: {
    concerns: "store",
    keys: {
      named: (body) => [decodeDeleteRangeRequest(body).key],
      changed: (body, result) => {
        const isEmpty = result.kind === "deleteRange" && result.deleteRange.deleted === 0;
        return isEmpty ? [] : [decodeDeleteRangeRequest(body)];
      },
    },
    touched: (body, { store }) => countInSpan(decodeDeleteRangeRequest(body), store),
  },
  [RequestField.Txn]: {
    concerns: "store",
    keys: {
      named: (body) => keysOfTxn(decodeTxnRequest(body)),
      changed: (body, result) =>
        result.kind === "txn" ? changedByTxn(decodeTxnRequest(body), result.txn) : [],
    },
    touched: (body, { store }) => countInTxn(decodeTxnRequest(body), store),
  },
  [RequestField.Compaction]: ofStore,
  [RequestField.LeaseGrant]: ofStore,
  [RequestField.LeaseRevoke]: {
    concerns: "store",
    keys: {
      // The request names only the lease.
      named: () => [],
      changed: (_body, result) =>
        result.kind === "leaseRevoke"
          ? Array.from(result.keys.slice(0, limits.sliceKeysMax), (key) => oneKey(latin1ToBytes(key)))
          : [],
    },
    touched: (body, { leases }) => leases.find(decodeLeaseId(body))?.keyCount ?? 0,
  },
  [RequestField.Alarm]: {
    ...ofStore,
    concerns: (body) =>
      AlarmRequest.decode(body).action === AlarmRequest_AlarmAction.GET ? "nothing" : "store",
  },
  [RequestField.LeaseCheckpoint]: ofStore,
  [RequestField.AuthEnable]: ofStore,
  [RequestField.AuthDisable]: ofStore,
  [RequestField.Authenticate]: withoutEffect,
  [RequestField.AuthStatus]: withoutEffect,
  [RequestField.AuthUserAdd]: ofStore,
  [RequestField.AuthUserDelete]: ofStore,
  [RequestField.AuthUserGet]: withoutEffect,
  [RequestField.AuthUserChangePassword]: ofStore,
  [RequestField.AuthUserGrantRole]: ofStore,
  [RequestField.AuthUserRevokeRole]: ofStore,
  [RequestField.AuthUserList]: withoutEffect,
  [RequestField.AuthRoleList]: withoutEffect,
  [RequestField.AuthRoleAdd]: ofStore,
  [RequestField.AuthRoleDelete]: ofStore,
  [RequestField.AuthRoleGet]: withoutEffect,
  [RequestField.AuthRoleGrantPermission]: ofStore,
  [RequestField.AuthRoleRevokePermission]: ofStore,
  [RequestField.ClusterVersionSet]: ofMembers,
  [RequestField.ClusterMemberAttrSet]: ofMembers,
  [RequestField.DowngradeInfoSet]: ofMembers,
  [RequestField.DowngradeVersionTest]: withoutEffect,

  [RequestField.UsageLimitSet]: { ...ofStore, subject: "usage limits", featureVersion: 1 },
  [RequestField.Standby]: { ...ofMembers, subject: "standbys and their primaries", featureVersion: 2 },
  [RequestField.Place]: { ...ofMembers, subject: "failovers and switchovers", featureVersion: 3 },
  [RequestField.Site]: { ...ofMembers, subject: "changes to the known sites", featureVersion: 4 },
  [RequestField.Lifecycle]: { ...ofMembers, subject: "automatic changes of members", featureVersion: 5 },
};

/** Undefined for a request of a later release. */
export function requestRow(field: number): RequestRow | undefined {
  return requestTable[field as RequestField];
}

/** Also true for a request of a later release, which may do anything. */
export function changesStore(field: number, body: Uint8Array): boolean {
  const concerns = requestRow(field)?.concerns ?? "store";
  return (typeof concerns === "string" ? concerns : concerns(body)) === "store";
}
