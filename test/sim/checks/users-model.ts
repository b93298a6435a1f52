/**
 * Users, roles and permissions as a plain model, changed by the requests in the log. It believes that a request has succeeded,
 * and then says what the members must have. A state never changes, so each can be kept with its place in the log.
 */

import type { Revision } from "../../../src/base/brand.js";
import { base64Text, bytesToLatin1 } from "../../../src/base/bytes.js";
import { RequestField } from "../../../src/core/apply/raft-request.js";
import type { AuthStore } from "../../../src/core/auth/auth-store.js";
import type { Permission } from "../../../src/gen/auth.js";
import {
  AuthRoleAddRequest,
  AuthRoleDeleteRequest,
  AuthRoleGrantPermissionRequest,
  AuthRoleRevokePermissionRequest,
  AuthUserAddRequest,
  AuthUserChangePasswordRequest,
  AuthUserDeleteRequest,
  AuthUserGrantRoleRequest,
  AuthUserRevokeRoleRequest,
} from "../../../src/gen/etcdserver.js";
import type { ModelPermission } from "../../core/auth/permission-model.js";

export interface ModelUser {
  /** Base64 of the hash. */
  readonly password: string;
  readonly roles: readonly string[];
}

export interface UsersState {
  readonly enabled: boolean;
  readonly revision: Revision;
  readonly users: ReadonlyMap<string, ModelUser>;
  readonly roles: ReadonlyMap<string, readonly ModelPermission[]>;
}

export const noUsers: UsersState = { enabled: false, revision: 1, users: new Map(), roles: new Map() };

type Change = (state: UsersState, body: Uint8Array) => Partial<UsersState>;

/** What each request changes. The auth revision is counted by `changed`. */
const changes: ReadonlyMap<number, Change> = new Map<number, Change>([
  [RequestField.AuthEnable, () => ({ enabled: true })],
  [RequestField.AuthDisable, () => ({ enabled: false })],
  [
    RequestField.AuthUserAdd,
    ({ users }, body) => {
      const { name, hashedPassword: password } = AuthUserAddRequest.decode(body);
      return { users: new Map(users).set(name, { password, roles: [] }) };
    },
  ],
  [
    RequestField.AuthUserDelete,
    ({ users }, body) => ({ users: without(users, AuthUserDeleteRequest.decode(body).name) }),
  ],
  [
    RequestField.AuthUserChangePassword,
    ({ users }, body) => {
      const { name, hashedPassword: password } = AuthUserChangePasswordRequest.decode(body);
      return { users: new Map(users).set(name, { ...users.get(name)!, password }) };
    },
  ],
  [
    RequestField.AuthUserGrantRole,
    ({ users }, body) => {
      const { user, role } = AuthUserGrantRoleRequest.decode(body);
      const { password, roles } = users.get(user)!;
      return roles.includes(role)
        ? {}
        : { users: new Map(users).set(user, { password, roles: [...roles, role] }) };
    },
  ],
  [
    RequestField.AuthUserRevokeRole,
    ({ users }, body) => {
      const { name, role } = AuthUserRevokeRoleRequest.decode(body);
      return { users: new Map(users).set(name, withoutRole(users.get(name)!, role)) };
    },
  ],
  [
    RequestField.AuthRoleAdd,
    ({ roles }, body) => ({ roles: new Map(roles).set(AuthRoleAddRequest.decode(body).name, []) }),
  ],
  [
    RequestField.AuthRoleDelete,
    ({ users, roles }, body) => {
      const { role } = AuthRoleDeleteRequest.decode(body);
      const others = [...users].map(([name, user]) => [name, withoutRole(user, role)] as const);
      return { users: new Map(others), roles: without(roles, role) };
    },
  ],
  [
    RequestField.AuthRoleGrantPermission,
    ({ roles }, body) => {
      const { name, perm } = AuthRoleGrantPermissionRequest.decode(body);
      const granted = modelPermission(perm!);
      return { roles: new Map(roles).set(name, [...withoutRange(roles.get(name)!, granted), granted]) };
    },
  ],
  [
    RequestField.AuthRoleRevokePermission,
    ({ roles }, body) => {
      const { role, key, rangeEnd } = AuthRoleRevokePermissionRequest.decode(body);
      const range = { key: bytesToLatin1(key), end: bytesToLatin1(rangeEnd) };
      return { roles: new Map(roles).set(role, withoutRange(roles.get(role)!, range)) };
    },
  ],
]);

/** True for the requests that only the role root may make. */
export function changesUsers(field: number): boolean {
  return changes.has(field);
}

/** The state after a request that has succeeded. */
export function changed(state: UsersState, field: number, body: Uint8Array): UsersState {
  const change = changes.get(field)?.(state, body) ?? {};
  const counts = field === RequestField.AuthDisable ? state.enabled : "users" in change || "roles" in change;
  return { ...state, ...change, revision: state.revision + (counts ? 1 : 0) };
}

export function permissionsOf({ users, roles }: UsersState, name: string): readonly ModelPermission[] {
  return (users.get(name)?.roles ?? []).flatMap((role) => roles.get(role) ?? []);
}

export function isRoot({ users }: UsersState, name: string): boolean {
  return users.get(name)?.roles.includes("root") ?? false;
}

/** Everything in a state, to compare a model and a member. */
export function usersText({ enabled, revision, users, roles }: UsersState): string {
  const userTexts = [...users].map(([name, user]) => `${name}(${user.password}: ${user.roles.toSorted()})`);
  const roleTexts = [...roles].map(([name, held]) => `${name}(${held.map(permissionText).sort()})`);
  return `${enabled ? "on" : "off"} at ${revision}, users ${userTexts.sort()}, roles ${roleTexts.sort()}`;
}

/** The state of a member. */
export function usersOf(auth: AuthStore): UsersState {
  const users = auth.userNames().map((name) => {
    const { passwordHash, roles } = auth.user(name)!;
    return [name, { password: base64Text(passwordHash), roles }] as const;
  });
  const roles = auth
    .roleNames()
    .map((name) => [name, auth.permissionsOf(name).map(modelPermission)] as const);
  return { enabled: auth.enabled, revision: auth.revision, users: new Map(users), roles: new Map(roles) };
}

function modelPermission({ permType, key, rangeEnd }: Permission): ModelPermission {
  return { type: permType, key: bytesToLatin1(key), end: bytesToLatin1(rangeEnd) };
}

function permissionText({ type, key, end }: ModelPermission): string {
  return `${type} ${key}-${end}`;
}

function withoutRole({ password, roles }: ModelUser, role: string): ModelUser {
  return { password, roles: roles.filter((held) => held !== role) };
}

function withoutRange(
  permissions: readonly ModelPermission[],
  { key, end }: Omit<ModelPermission, "type">,
): readonly ModelPermission[] {
  return permissions.filter((held) => held.key !== key || held.end !== end);
}

function without<Value>(items: ReadonlyMap<string, Value>, name: string): ReadonlyMap<string, Value> {
  const others = new Map(items);
  others.delete(name);
  return others;
}
