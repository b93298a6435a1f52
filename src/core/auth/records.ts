/** Users and roles as the store keeps them: messages of etcd's package authpb. */
import { emptyBytes, utf8Bytes, utf8Text } from "../../base/bytes.js";
import { type Permission, Role as RoleRecord, User as UserRecord } from "../../gen/auth.js";

/** The prefix of all keys in `authRecords`. */
export const authPrefix = "auth/";

/** Keys of the records. After each prefix stands the auth revision that added the user or role. */
export const authRecords = {
  enabled: "auth/enabled",
  revision: "auth/revision",
  users: "auth/user/",
  roles: "auth/role/",
} as const;

export interface User {
  readonly name: string;
  /** Bcrypt hash of the password; empty without one. */
  readonly passwordHash: Uint8Array;
  /** Sorted. */
  readonly roles: readonly string[];
  /** The user can only be named by a client certificate. */
  readonly noPassword: boolean;
}

export interface Role {
  readonly name: string;
  /** Sorted by key. */
  readonly permissions: readonly Permission[];
}

export function encodeUser({ name, passwordHash, roles, noPassword }: User): Uint8Array {
  return UserRecord.encode({
    name: utf8Bytes(name),
    password: passwordHash,
    roles: [...roles],
    options: { noPassword },
  }).finish();
}

export function decodeUser(bytes: Uint8Array): User {
  const { name, password, roles, options } = UserRecord.decode(bytes);
  const noPassword = options?.noPassword ?? false;
  return { name: utf8Text(name), passwordHash: noPassword ? emptyBytes : password, roles, noPassword };
}

export function encodeRole({ name, permissions }: Role): Uint8Array {
  return RoleRecord.encode({ name: utf8Bytes(name), keyPermission: [...permissions] }).finish();
}

export function decodeRole(bytes: Uint8Array): Role {
  const { name, keyPermission } = RoleRecord.decode(bytes);
  return { name: utf8Text(name), permissions: keyPermission };
}
