/**
 * The content of a normal log entry: an etcdserverpb.InternalRaftRequest. The client's request is one of its
 * length-delimited fields, so a canonical request (canonical-request.ts) goes into the log as the bytes of the client's frame.
 */

import type { RequestId, Revision } from "../../base/brand.js";
import { emptyBytes, utf8Bytes, utf8Text } from "../../base/bytes.js";
import {
  ProtoError,
  ProtoReader,
  ProtoWriter,
  varintBigSize,
  varintSize,
  wireBytes,
} from "../../base/protobuf/protowire.js";
import { ClusterMemberAttrSetRequest, ClusterVersionSetRequest } from "../../gen/membership.js";
import type { BufferPool } from "../../memory/port.js";
import { rootName } from "../auth/auth-store.js";
import { anonymous, type Identity, type LoggedIdentity } from "../auth/caller.js";
import { decodeV2Request } from "./v2-request.js";

/** etcd's requests, by their field numbers in InternalRaftRequest. */
const etcdFields = {
  /** A request of etcd's API v2 (v2-request.ts). */
  V2: 2,
  Range: 3,
  Put: 4,
  DeleteRange: 5,
  Txn: 6,
  Compaction: 7,
  LeaseGrant: 8,
  LeaseRevoke: 9,
  Alarm: 10,
  LeaseCheckpoint: 11,
  AuthEnable: 1000,
  AuthDisable: 1011,
  Authenticate: 1012,
  AuthStatus: 1013,
  AuthUserAdd: 1100,
  AuthUserDelete: 1101,
  AuthUserGet: 1102,
  AuthUserChangePassword: 1103,
  AuthUserGrantRole: 1104,
  AuthUserRevokeRole: 1105,
  AuthUserList: 1106,
  AuthRoleList: 1107,
  AuthRoleAdd: 1200,
  AuthRoleDelete: 1201,
  AuthRoleGet: 1202,
  AuthRoleGrantPermission: 1203,
  AuthRoleRevokePermission: 1204,
  ClusterVersionSet: 1300,
  ClusterMemberAttrSet: 1301,
  DowngradeInfoSet: 1302,
  /** etcd's tests write it. It changes nothing. */
  DowngradeVersionTest: 9_900,
} as const;

/** Our own requests have numbers from here on, which are far above etcd's. No number is used again. */
export const firstOwnField = 20_000;

/** What etcd does not know. */
const ownFields = {
  UsageLimitSet: 20_000,
  /** An entry of a cluster that follows another one, or has such a standby (core/timelines/state.ts). */
  Standby: 20_001,
  /** Further steps of that kind, of feature version 3. */
  Place: 20_002,
  /** Further steps of that kind, of feature version 4. */
  Site: 20_003,
  /** An entry of self-managed membership (core/membership/self-managed-record.ts). */
  Lifecycle: 20_004,
} as const;

/** request-table.ts has a row for each. */
export const RequestField = { ...etcdFields, ...ownFields } as const;
export type RequestField = (typeof RequestField)[keyof typeof RequestField];
export type OwnField = (typeof ownFields)[keyof typeof ownFields];

const headerField = 100;
const headerIdField = 1;
const headerUserField = 2;
const headerAuthRevisionField = 3;
const legacyIdField = 1;

/** A request as a member writes it. */
interface ProposedRequest {
  /** Unique in the cluster; 0 where no caller waits. */
  readonly id: RequestId;
  /** Who asked for it. The permissions are checked once more when the entry is applied. */
  readonly identity: LoggedIdentity;
  /** One of RequestField, or the number of a newer version's request. */
  readonly field: number;
  /** Protobuf bytes of the request; shares memory with the entry. */
  readonly body: Uint8Array;
}

export interface RaftRequest extends Omit<ProposedRequest, "identity"> {
  /** "server": the user root without an auth revision. With members of etcd, only ends of leases are written like that. */
  readonly identity: Identity;
  /**
   * True if the header is written before the request, as etcd does with fields above 100. Our members write it after. False for
   * requests with a lower field, which look alike.
   */
  readonly isFromEtcd: boolean;
}

/** With `pool`, a large entry lies in one of its buffers, of which the caller becomes an owner. */
export function encodeRaftRequest(request: ProposedRequest, pool?: BufferPool): Uint8Array {
  const { id, field, body } = request;
  const identity = encodeIdentity(request.identity);
  const headerBytes = (id === 0n ? 0 : 1 + varintBigSize(id)) + identity.length;
  const before = varintSize(field * 8) + varintSize(body.length);
  const after = varintSize(headerField * 8) + varintSize(headerBytes) + headerBytes;
  const sizeBytes = before + body.length + after;
  return new ProtoWriter(pool?.forWriter(sizeBytes) ?? sizeBytes)
    .varint(field * 8 + wireBytes)
    .varint(body.length)
    .raw(body)
    .varint(headerField * 8 + wireBytes)
    .varint(headerBytes)
    .bigField(headerIdField, id)
    .raw(identity)
    .finish();
}

function encodeIdentity(identity: LoggedIdentity): Uint8Array {
  if (identity.kind === "anonymous") return emptyBytes;
  const name = utf8Bytes(identity.name);
  return new ProtoWriter(name.length + 24)
    .bytesField(headerUserField, name)
    .int64Field(headerAuthRevisionField, identity.authRevision)
    .finish();
}

/**
 * The number of the request in an entry that a member of ours has written: it writes the request first. 0 for an entry that is empty or malformed. Of an entry
 * of etcd, it may be the number of another field.
 */
export function requestFieldOf(bytes: Uint8Array): number {
  const hasTag = bytes.subarray(0, 5).some((byte) => byte < 0x80);
  return hasTag ? new ProtoReader(bytes).uint32() >>> 3 : 0;
}

/** Throws ProtoError where the bytes are malformed or hold no request. */
export function decodeRaftRequest(bytes: Uint8Array): RaftRequest {
  const reader = new ProtoReader(bytes);
  let header: RequestHeader = { id: 0n, identity: anonymous };
  let field = 0;
  let body: Uint8Array | undefined;
  let isFromEtcd = false;
  while (reader.more) {
    const tag = reader.tag();
    const number = tag >>> 3;
    if (number === headerField && (tag & 7) === 2) {
      header = readHeader(reader.message());
      isFromEtcd = body === undefined;
    } else if (number === RequestField.V2 && (tag & 7) === 2) return fromV2(bytes);
    else if (number === legacyIdField && (tag & 7) === 0) header = { ...header, id: reader.uint64Big() };
    else if ((tag & 7) === 2) {
      field = number;
      body = reader.slice();
    } else reader.skip(tag);
  }
  if (body === undefined) throw new ProtoError("a log entry without a request");
  return { id: header.id, identity: header.identity, field, body, isFromEtcd };
}

/** The same change as a later member of etcd writes it. */
function fromV2(bytes: Uint8Array): RaftRequest {
  const { id, change } = decodeV2Request(bytes);
  const request = { id, identity: anonymous, isFromEtcd: true };
  switch (change.kind) {
    case "attributes": {
      const { memberId, name, clientUrls } = change;
      const memberAttributes = { name, clientUrls: [...clientUrls] };
      const body = ClusterMemberAttrSetRequest.encode({ memberID: memberId, memberAttributes }).finish();
      return { ...request, field: RequestField.ClusterMemberAttrSet, body };
    }
    case "clusterVersion": {
      const body = ClusterVersionSetRequest.encode({ ver: change.version }).finish();
      return { ...request, field: RequestField.ClusterVersionSet, body };
    }
    case "nothing":
      return { ...request, field: RequestField.V2, body: emptyBytes };
  }
}

type RequestHeader = Pick<RaftRequest, "id" | "identity">;

function readHeader(header: ProtoReader): RequestHeader {
  let id: RequestId = 0n;
  let name = "";
  let authRevision: Revision = 0;
  while (header.more) {
    const tag = header.tag();
    if (tag === headerIdField << 3) id = header.uint64Big();
    else if (tag === headerUserField * 8 + wireBytes) name = utf8Text(header.slice());
    else if (tag === headerAuthRevisionField << 3) authRevision = header.int64();
    else header.skip(tag);
  }
  if (authRevision > 0) return { id, identity: { kind: "user", name, authRevision } };
  return { id, identity: name === rootName ? { kind: "server" } : anonymous };
}

/** 0 for an entry without a request, or one that no member can read. */
export function requestIdOf(data: Uint8Array): RequestId {
  try {
    return decodeRaftRequest(data).id;
  } catch (error) {
    if (error instanceof ProtoError) return 0n;
    throw error;
  }
}
