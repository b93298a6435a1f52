/** The data that commands print. Each output format has a file beside this one. */

import type { KeyRange } from "../../client/bytes.js";
import type { DowngradeAction, Permission, ResponseHeader, WatchEvent } from "../../client/index.js";
import type { ListedService, Service } from "../../client/recipes/index.js";
import type { HashResult } from "../../core/mvcc/compaction-hash.js";
import type {
  AlarmResponse,
  AuthRoleGetResponse,
  AuthRoleListResponse,
  AuthStatusResponse,
  AuthUserGetResponse,
  AuthUserListResponse,
  DeleteRangeResponse,
  DowngradeResponse,
  HashKVResponse,
  LeaseGrantResponse,
  LeaseKeepAliveResponse,
  LeaseLeasesResponse,
  LeaseRevokeResponse,
  LeaseTimeToLiveResponse,
  MemberAddResponse,
  MemberListResponse,
  MemberPromoteResponse,
  MemberRemoveResponse,
  MemberUpdateResponse,
  MoveLeaderResponse,
  PutResponse,
  RangeResponse,
  ResponseOp,
  StatusResponse,
  TxnResponse,
} from "../../gen/etcdserver.js";
import type { SnapshotStatus } from "../../storage/etcd/snapshot-status.js";
import type { Chunk } from "../standard-output.js";

export interface EndpointHealth {
  readonly endpoint: string;
  readonly health: boolean;
  /** A duration in Go's format. */
  readonly took: string;
  /** Empty if there is no error. */
  readonly error: string;
}

export interface EndpointStatus {
  readonly endpoint: string;
  readonly response: StatusResponse;
}

export interface EndpointHash {
  readonly endpoint: string;
  readonly response: HashKVResponse;
}

/** A response of a watch: events, a progress notification without events, or the end of the watch. */
export interface WatchAnswer {
  readonly header: ResponseHeader | undefined;
  readonly events: readonly WatchEvent[];
  readonly compactRevision: bigint;
  readonly canceled: boolean;
  readonly cancelReason: string;
}

/** The response to a change of a user, a role, a limit or a standby. */
export interface HeaderOnlyResponse {
  readonly header: ResponseHeader | undefined;
}

export type KeyAccessKind = "read" | "write";

/** A permission, and the role that has it. */
export interface AccessGrant {
  readonly role: string;
  readonly permission: Permission;
}

export type Printable =
  | { readonly kind: "get"; readonly response: RangeResponse; readonly valueOnly: boolean }
  | { readonly kind: "put"; readonly response: PutResponse }
  | { readonly kind: "del"; readonly response: DeleteRangeResponse }
  | { readonly kind: "txn"; readonly response: TxnResponse }
  | { readonly kind: "memberList"; readonly response: MemberListResponse }
  | { readonly kind: "memberAdd"; readonly response: MemberAddResponse }
  | { readonly kind: "memberRemove"; readonly id: bigint; readonly response: MemberRemoveResponse }
  | { readonly kind: "memberUpdate"; readonly id: bigint; readonly response: MemberUpdateResponse }
  | { readonly kind: "memberPromote"; readonly id: bigint; readonly response: MemberPromoteResponse }
  | { readonly kind: "endpointHealth"; readonly items: readonly EndpointHealth[] }
  | { readonly kind: "endpointStatus"; readonly items: readonly EndpointStatus[] }
  | { readonly kind: "endpointHashKv"; readonly items: readonly EndpointHash[] }
  | { readonly kind: "snapshotStatus"; readonly status: SnapshotStatus }
  | { readonly kind: "fileHash"; readonly result: HashResult }
  | {
      readonly kind: "moveLeader";
      readonly leader: bigint;
      readonly target: bigint;
      readonly response: MoveLeaderResponse;
    }
  | { readonly kind: "downgrade"; readonly action: DowngradeAction; readonly response: DowngradeResponse }
  | { readonly kind: "alarm"; readonly response: AlarmResponse }
  | { readonly kind: "watch"; readonly answer: WatchAnswer }
  | { readonly kind: "leaseGrant"; readonly response: LeaseGrantResponse }
  | { readonly kind: "leaseRevoke"; readonly id: bigint; readonly response: LeaseRevokeResponse }
  | { readonly kind: "leaseKeepAlive"; readonly response: LeaseKeepAliveResponse }
  | {
      readonly kind: "leaseTimeToLive";
      readonly withKeys: boolean;
      readonly response: LeaseTimeToLiveResponse;
    }
  | { readonly kind: "leaseList"; readonly response: LeaseLeasesResponse }
  /** A change whose response has nothing but its header. `text` says in the format simple what was changed. */
  | { readonly kind: "done"; readonly text: string; readonly response: HeaderOnlyResponse }
  | { readonly kind: "authStatus"; readonly response: AuthStatusResponse }
  | { readonly kind: "userGet"; readonly user: string; readonly response: AuthUserGetResponse }
  | { readonly kind: "userList"; readonly response: AuthUserListResponse }
  | { readonly kind: "roleGet"; readonly role: string; readonly response: AuthRoleGetResponse }
  | { readonly kind: "roleList"; readonly response: AuthRoleListResponse }
  | {
      readonly kind: "authCheck";
      readonly user: string;
      readonly access: KeyAccessKind;
      readonly range: KeyRange;
      /** The permissions that together allow it; none: it is not allowed. */
      readonly grants: readonly AccessGrant[];
    }
  /** A list for people, and the same as JSON. */
  | ({ readonly kind: "rows"; readonly data: object } & Rows)
  | { readonly kind: "serviceList"; readonly services: readonly ListedService[] }
  | { readonly kind: "service"; readonly service: Service };

/** The answer to one operation of a transaction. There is none for a nested transaction, for which the command line has no syntax. */
export function answersOf({ response }: ResponseOp): readonly Printable[] {
  switch (response?.$case) {
    case "responseRange":
      return [{ kind: "get", response: response.value, valueOnly: false }];
    case "responsePut":
      return [{ kind: "put", response: response.value }];
    case "responseDeleteRange":
      return [{ kind: "del", response: response.value }];
    default:
      return [];
  }
}

export type Parts = readonly Chunk[] | IteratorObject<Chunk>;

/**
 * Formats an item, in parts that are made on demand: a response can be larger than the longest string. A part may be overwritten when
 * the next is taken. `columns` is the width of the terminal, or Infinity if the output is none. Returns undefined if the format does not support the item.
 */
export type Render = (item: Printable, hex: boolean, columns: number) => Parts | undefined;

export interface Rows {
  readonly header: readonly string[];
  readonly rows: readonly (readonly string[])[];
}
