/** Applies the requests of the Auth service. What each needs is checked with the state of users at its position in the log. */

import type { Index } from "../../base/brand.js";
import { base64Bytes, isBase64, utf8Bytes } from "../../base/bytes.js";
import { ProtoReader } from "../../base/protobuf/protowire.js";
import {
  AuthRoleAddRequest,
  AuthRoleDeleteRequest,
  AuthRoleGetRequest,
  AuthRoleGrantPermissionRequest,
  AuthRoleRevokePermissionRequest,
  AuthUserAddRequest,
  AuthUserChangePasswordRequest,
  AuthUserDeleteRequest,
  AuthUserGetRequest,
  AuthUserGrantRoleRequest,
  AuthUserRevokeRoleRequest,
  InternalAuthenticateRequest,
} from "../../gen/etcdserver.js";
import { checkAdmin } from "../auth/access.js";
import type { AuthStore } from "../auth/auth-store.js";
import type { Identity } from "../auth/caller.js";
import { mergeAsEtcd, replacePermission } from "../auth/merge-permission.js";
import type { AppliedFlags } from "./applied-flags.js";
import { RequestField } from "./raft-request.js";
import type { ApplyResult } from "./result.js";

type AuthField = (typeof RequestField)[Extract<keyof typeof RequestField, `Auth${string}`>];

interface AuthEntry {
  readonly field: AuthField;
  readonly body: Uint8Array;
  readonly identity: Identity;
  readonly isFromEtcd: boolean;
  readonly index: Index;
  /** Index of the log in the token of a user that logs in. */
  readonly tokenIndex: Index;
  readonly hashPassword: AppliedFlags["hashPassword"];
}

/** Returns undefined for a request of a later release. */
export function applyAuthRequest(auth: AuthStore, entry: AuthEntry): ApplyResult | undefined {
  const { field, body, identity } = entry;
  switch (field) {
    case RequestField.AuthStatus:
      return { kind: "authStatus", enabled: auth.enabled, authRevision: auth.revision };
    case RequestField.Authenticate:
      return logIn(auth, entry);
    case RequestField.AuthUserGet: {
      const { name } = AuthUserGetRequest.decode(body);
      checkUserGet(auth, identity, name);
      return { kind: "names", names: auth.rolesOf(name) };
    }
    case RequestField.AuthRoleGet: {
      const { role } = AuthRoleGetRequest.decode(body);
      checkRoleGet(auth, identity, role);
      return { kind: "permissions", permissions: auth.permissionsOf(role) };
    }
    case RequestField.AuthUserList:
      checkAdmin(auth, identity);
      return { kind: "names", names: auth.userNames() };
    case RequestField.AuthRoleList:
      checkAdmin(auth, identity);
      return { kind: "names", names: auth.roleNames() };
    default: {
      const change: Change | undefined = changes[field];
      if (change === undefined) return undefined;
      checkAdmin(auth, identity);
      change(auth, body, entry);
      return { kind: "done" };
    }
  }
}

/** Users may see themselves. */
export function checkUserGet(auth: AuthStore, identity: Identity, name: string): void {
  if (identity.kind !== "user" || identity.name !== name) checkAdmin(auth, identity);
}

/** Users may see the roles that they have. */
export function checkRoleGet(auth: AuthStore, identity: Identity, role: string): void {
  const held = identity.kind === "user" ? auth.user(identity.name)?.roles : undefined;
  if (!held?.includes(role)) checkAdmin(auth, identity);
}

/** The index makes the token unique, and tells a member that has not seen it yet how long to wait. */
function logIn(auth: AuthStore, { body, tokenIndex }: AuthEntry): ApplyResult {
  const { name, simpleToken } = InternalAuthenticateRequest.decode(body);
  const token = simpleToken === "" ? "" : `${simpleToken}.${tokenIndex}`;
  auth.logIn(name, token);
  return { kind: "loggedIn", token, authRevision: auth.revision };
}

/** The number of our own field in AuthRoleGrantPermissionRequest. Members of etcd ignore it. */
const mergeField = 20_000;

/**
 * AuthRoleGrantPermissionRequest with a mark: the permission is merged as in etcd. Early builds of 0.1 also wrote such entries
 * without the mark. Those have the old effect, so that a log that is applied again comes to the same permissions.
 */
export const GrantEntry: typeof AuthRoleGrantPermissionRequest = {
  ...AuthRoleGrantPermissionRequest,
  encode: (grant, writer) =>
    AuthRoleGrantPermissionRequest.encode(grant, writer)
      .uint32(mergeField << 3)
      .bool(true),
};

function asksForMerge(grant: Uint8Array): boolean {
  const reader = new ProtoReader(grant);
  while (reader.more) {
    const tag = reader.tag();
    if (tag === mergeField << 3) return reader.bool();
    reader.skip(tag);
  }
  return false;
}

/** etcd 3.4 wrote the password itself into the log. A cluster that has come from there can still have such entries. */
function hashOf(
  { password, hashedPassword }: Pick<AuthUserAddRequest, "password" | "hashedPassword">,
  { hashPassword }: Pick<AuthEntry, "hashPassword">,
): Uint8Array {
  const isPlain = password !== "" && hashedPassword === "";
  return isPlain ? utf8Bytes(hashPassword(password)) : base64Bytes(hashedPassword);
}

type Change = (auth: AuthStore, body: Uint8Array, entry: AuthEntry) => void;

const changes = {
  [RequestField.AuthEnable]: (auth, _body, { index }) => auth.enable(index),
  [RequestField.AuthDisable]: (auth) => auth.disable(),
  [RequestField.AuthUserAdd]: (auth, body, entry) => {
    const request = AuthUserAddRequest.decode(body);
    const noPassword = request.options?.noPassword ?? false;
    auth.addUser({ name: request.name, passwordHash: hashOf(request, entry), noPassword });
  },
  [RequestField.AuthUserDelete]: (auth, body) => auth.deleteUser(AuthUserDeleteRequest.decode(body).name),
  [RequestField.AuthUserChangePassword]: (auth, body, entry) => {
    const request = AuthUserChangePasswordRequest.decode(body);
    // Our members refuse such a hash before the log. Logs of the first releases may have one.
    const isRefused = entry.isFromEtcd && !isBase64(request.hashedPassword);
    auth.changePassword(request.name, isRefused ? undefined : hashOf(request, entry));
  },
  [RequestField.AuthUserGrantRole]: (auth, body) => {
    const { user, role } = AuthUserGrantRoleRequest.decode(body);
    auth.grantRole(user, role);
  },
  [RequestField.AuthUserRevokeRole]: (auth, body) => {
    const { name, role } = AuthUserRevokeRoleRequest.decode(body);
    auth.revokeRole(name, role);
  },
  [RequestField.AuthRoleAdd]: (auth, body) => auth.addRole(AuthRoleAddRequest.decode(body).name),
  [RequestField.AuthRoleDelete]: (auth, body) => auth.deleteRole(AuthRoleDeleteRequest.decode(body).role),
  [RequestField.AuthRoleGrantPermission]: (auth, body, { isFromEtcd }) => {
    const { name, perm } = AuthRoleGrantPermissionRequest.decode(body);
    auth.grantPermission(name, perm, isFromEtcd || asksForMerge(body) ? mergeAsEtcd : replacePermission);
  },
  [RequestField.AuthRoleRevokePermission]: (auth, body) => {
    const { role, key, rangeEnd } = AuthRoleRevokePermissionRequest.decode(body);
    auth.revokePermission(role, { key, rangeEnd });
  },
} satisfies Partial<Record<AuthField, Change>>;
