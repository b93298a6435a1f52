/** The methods that both programs are asked for, and the messages of each. */

import { newMessage } from "../../../src/base/protobuf/new-message.js";
import * as messages from "../../../src/gen/etcdserver.js";

/** By the method: the common part of its messages' names. */
const names = {
  "KV/Range": "Range",
  "KV/Put": "Put",
  "KV/DeleteRange": "DeleteRange",
  "KV/Txn": "Txn",
  "KV/Compact": "Compaction",
  "Lease/LeaseGrant": "LeaseGrant",
  "Lease/LeaseRevoke": "LeaseRevoke",
  "Lease/LeaseTimeToLive": "LeaseTimeToLive",
  "Lease/LeaseLeases": "LeaseLeases",
  "Auth/AuthEnable": "AuthEnable",
  "Auth/AuthDisable": "AuthDisable",
  "Auth/AuthStatus": "AuthStatus",
  "Auth/Authenticate": "Authenticate",
  "Auth/UserAdd": "AuthUserAdd",
  "Auth/UserGet": "AuthUserGet",
  "Auth/UserList": "AuthUserList",
  "Auth/UserDelete": "AuthUserDelete",
  "Auth/UserChangePassword": "AuthUserChangePassword",
  "Auth/UserGrantRole": "AuthUserGrantRole",
  "Auth/UserRevokeRole": "AuthUserRevokeRole",
  "Auth/RoleAdd": "AuthRoleAdd",
  "Auth/RoleGet": "AuthRoleGet",
  "Auth/RoleList": "AuthRoleList",
  "Auth/RoleDelete": "AuthRoleDelete",
  "Auth/RoleGrantPermission": "AuthRoleGrantPermission",
  "Auth/RoleRevokePermission": "AuthRoleRevokePermission",
  "Cluster/MemberAdd": "MemberAdd",
  "Cluster/MemberRemove": "MemberRemove",
  "Cluster/MemberUpdate": "MemberUpdate",
  "Cluster/MemberPromote": "MemberPromote",
  "Cluster/MemberList": "MemberList",
  "Maintenance/Alarm": "Alarm",
  "Maintenance/HashKV": "HashKV",
} as const;

export type Method = keyof typeof names;

/** The fields that are not left out. */
export type Fields = Readonly<Record<string, unknown>>;

const codecs = new Map(Object.entries(messages)) as unknown as ReadonlyMap<string, Codec>;

interface Codec {
  encode(message: Fields): { finish(): Uint8Array };
  decode(bytes: Uint8Array): Fields;
}

/** A message inside of a request, with the fields that are left out. */
export function complete(message: string, fields: Fields): Fields {
  return newMessage(codecs.get(message)!, fields);
}

export function encodeRequest(method: Method, fields: Fields): Uint8Array {
  const codec = codecs.get(`${names[method]}Request`)!;
  return codec.encode(newMessage(codec, fields)).finish();
}

export function decodeResponse(method: Method, bytes: Uint8Array): Fields {
  return codecs.get(`${names[method]}Response`)!.decode(bytes);
}
