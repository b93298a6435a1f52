/**
 * Users, roles, and whether authentication is on. All members build the same state from the log. Every change of it has a
 * number, the auth revision: a caller whose name was checked at an older one must identify again.
 *
 * The methods that change something throw etcd's errors, and then have changed nothing. Who may call them is checked before
 * (access.ts).
 */
import { assert } from "../../base/assert.js";
import type { Index, Revision } from "../../base/brand.js";
import { copyBytes, emptyBytes } from "../../base/bytes.js";
import { isPermissionRange, type KeySpan } from "../../base/collections/key-interval.js";
import { StoreError, storeError } from "../../base/etcd/errors.js";
import { ProtoReader, ProtoWriter } from "../../base/protobuf/protowire.js";
import type { StateRecords } from "../../base/state-records.js";
import { type Permission, Permission_Type } from "../../gen/auth.js";
import type { MemoryShares } from "../../memory/port.js";
import { fullGrants, type Grants, grantsBytes, grantsOfRoles } from "./grants.js";
import { isSameRange, mergeAsEtcd } from "./merge-permission.js";
import {
  authRecords,
  decodeRole,
  decodeUser,
  encodeRole,
  encodeUser,
  type Role,
  type User,
} from "./records.js";
import type { Sessions } from "./sessions.js";
import { itemBytes, StoredTable, sortedNames } from "./stored-table.js";

/** The user that authentication needs, and the role that may do everything. */
export const rootName = "root";

/** How etcd shows the permissions of the role root. */
const rootPermission: Permission = {
  permType: Permission_Type.READWRITE,
  key: emptyBytes,
  rangeEnd: Uint8Array.of(0),
};

/** The first one; every cluster begins with it. */
const firstAuthRevision: Revision = 1;

/** A reference, and the header of a string. */
const roleNameBytes = 32;
const userCodec = { encode: encodeUser, listBytes: ({ roles }: User) => roleNameBytes * roles.length };
const roleCodec = {
  encode: encodeRole,
  decode: decodeRole,
  listBytes: ({ permissions }: Role) => itemBytes * permissions.length,
};

interface AuthStoreDeps {
  readonly shares: Pick<MemoryShares, "grantsCacheBytesMax">;
  readonly records: StateRecords;
  /** The logged-in users of this member. They end with the state that they were made in. */
  readonly sessions: Sessions;
}

export class AuthStore {
  /** Replaced by each change that may take a right from somebody, and when authentication is switched or the records are replaced. */
  epoch!: symbol;
  /** The index of the entry that has last enabled authentication, in the log that it was first written to. 0 if none has since `reload`. */
  enabledIndex!: Index;
  private isEnabled!: boolean;
  /** The `epoch` in which authentication was last enabled. */
  private enabledEpoch: symbol | undefined;
  private currentRevision!: Revision;
  private users!: StoredTable<User>;
  private roles!: StoredTable<Role>;
  /** Computed when a user is first asked for; emptied by every change. */
  private readonly grants = new Map<string, Grants>();
  /** The same by the list of roles. Thousands of users may share a role with thousands of permissions. */
  private readonly grantsByRoles = new Map<string, Grants>();
  /** The memory of the cached grants. Users with different lists have a copy each of the permissions that they share. */
  private grantsBytes = 0;

  constructor(private readonly deps: AuthStoreDeps) {
    this.reload();
  }

  /** The records were replaced. All users must log in again. */
  reload(): void {
    const { records, sessions } = this.deps;
    this.forgetGrants();
    this.epoch = Symbol();
    this.enabledIndex = 0;
    this.isEnabled = records.getState(authRecords.enabled) !== undefined;
    this.currentRevision = decodeRevision(records.getState(authRecords.revision));
    this.roles = new StoredTable(authRecords.roles, roleCodec, records);
    const decode = (bytes: Uint8Array): User => {
      const user = decodeUser(bytes);
      return { ...user, roles: user.roles.map((role) => this.sharedName(role)) };
    };
    this.users = new StoredTable(authRecords.users, { ...userCodec, decode }, records);
    sessions.endAll();
  }

  get enabled(): boolean {
    return this.isEnabled;
  }

  get revision(): Revision {
    return this.currentRevision;
  }

  /** An estimate of the memory of all users and roles. */
  get memoryBytes(): number {
    return this.users.memoryBytes + this.roles.memoryBytes;
  }

  /** The length of the names of all users and roles together. */
  get nameCharacters(): number {
    return this.users.nameCharacters + this.roles.nameCharacters;
  }

  user(name: string): User | undefined {
    return this.users.get(name);
  }

  /**
   * True if the user that had this name at the auth revision `since` is gone, even if another one has the name now. False while
   * authentication is off: everybody may read then, and the empty store before a full resync says nothing about users.
   */
  wasDeleted(name: string, since: Revision): boolean {
    const added = this.users.addedRevision(name);
    return this.isEnabled && (added === undefined || added >= since);
  }

  /** All that a user's rights depend on. A change replaces each item that it concerns. */
  recordsOf(name: string): readonly unknown[] {
    const user = this.users.get(name);
    return [this.enabledEpoch, user, ...(user?.roles ?? []).map((role) => this.roles.get(role))];
  }

  /** The permissions of a user; undefined if there is none with this name. */
  grantsOf(name: string): Grants | undefined {
    const known = this.grants.get(name);
    if (known !== undefined) return known;
    const user = this.users.get(name);
    if (user === undefined) return undefined;
    const grants = user.roles.includes(rootName) ? fullGrants : this.grantsOfRoles(user.roles);
    this.grants.set(user.name, grants);
    return grants;
  }

  private grantsOfRoles(names: readonly string[]): Grants {
    const key = JSON.stringify(names);
    const known = this.grantsByRoles.get(key);
    if (known !== undefined) return known;
    const roles = names.flatMap((name) => this.roles.get(name) ?? []);
    if (this.grantsBytes > this.deps.shares.grantsCacheBytesMax) this.forgetGrants();
    this.grantsBytes += key.length + grantsBytes(roles);
    const grants = grantsOfRoles(roles);
    this.grantsByRoles.set(key, grants);
    return grants;
  }

  private forgetGrants(): void {
    this.grants.clear();
    this.grantsByRoles.clear();
    this.grantsBytes = 0;
  }

  /** Errors: RootUserNotExist, RootRoleNotExist. */
  enable(index: Index = 0): void {
    if (this.isEnabled) return;
    const root = this.users.get(rootName);
    if (root === undefined) throw storeError("RootUserNotExist");
    if (!root.roles.includes(rootName)) throw storeError("RootRoleNotExist");
    this.isEnabled = true;
    this.epoch = Symbol();
    this.enabledEpoch = this.epoch;
    this.enabledIndex = index;
    this.deps.records.setState(authRecords.enabled, emptyBytes);
  }

  disable(): void {
    if (!this.isEnabled) return;
    this.isEnabled = false;
    this.epoch = Symbol();
    this.deps.records.setState(authRecords.enabled, undefined);
    this.changed();
    this.deps.sessions.endAll();
  }

  /**
   * A user has logged in; the member that was asked has checked the password. `token` is empty where tokens are signed and
   * members need not know them. Errors: AuthNotEnabled, AuthFailed.
   */
  logIn(name: string, token: string): void {
    if (!this.isEnabled) throw storeError("AuthNotEnabled");
    const user = this.users.get(name);
    if (user === undefined || user.noPassword) throw storeError("AuthFailed");
    // `name` is another copy of a text that may have a megabyte.
    if (token !== "") this.deps.sessions.begin(token, user.name);
  }

  /** Errors: UserEmpty, UserAlreadyExist. */
  addUser({ name, passwordHash, noPassword }: Omit<User, "roles">): void {
    if (name === "") throw storeError("UserEmpty");
    if (this.users.get(name) !== undefined) throw storeError("UserAlreadyExist");
    const hash = noPassword ? emptyBytes : passwordHash;
    this.users.set({ name, passwordHash: hash, noPassword, roles: [] }, this.currentRevision);
    this.changed();
  }

  /** Errors: InvalidAuthMgmt for root while authentication is on, UserNotFound. */
  deleteUser(name: string): void {
    if (this.isEnabled && name === rootName) throw storeError("InvalidAuthMgmt");
    this.requireUser(name);
    this.users.delete(name);
    this.epoch = Symbol();
    this.changed();
    this.deps.sessions.endOf(name);
  }

  /** A user without a password keeps none. Errors: UserNotFound. */
  changePassword(name: string, passwordHash: Uint8Array | undefined): void {
    const user = this.requireUser(name);
    if (passwordHash === undefined && !user.noPassword) throw noPasswordHash();
    this.setUser({ ...user, passwordHash: (!user.noPassword && passwordHash) || emptyBytes });
    this.epoch = Symbol();
    this.deps.sessions.endOf(name);
  }

  /** The role root can be granted without being stored. Errors: UserNotFound, RoleNotFound. */
  grantRole(name: string, role: string): void {
    const user = this.requireUser(name);
    if (role !== rootName) this.requireRole(role);
    if (!user.roles.includes(role))
      this.setUser({ ...user, roles: sortedNames([...user.roles, this.sharedName(role)]) });
  }

  /** Errors: InvalidAuthMgmt for root's own role while authentication is on, UserNotFound, RoleNotGranted. */
  revokeRole(name: string, role: string): void {
    if (this.isEnabled && name === rootName && role === rootName) throw storeError("InvalidAuthMgmt");
    const user = this.requireUser(name);
    if (!user.roles.includes(role)) throw storeError("RoleNotGranted");
    this.setUser({ ...user, roles: user.roles.filter((held) => held !== role) });
    this.epoch = Symbol();
  }

  /** Errors: RoleEmpty, RoleAlreadyExist. */
  addRole(name: string): void {
    if (name === "") throw storeError("RoleEmpty");
    if (this.roles.get(name) !== undefined) throw storeError("RoleAlreadyExist");
    this.roles.set({ name, permissions: [] }, this.currentRevision);
    this.changed();
  }

  /** Takes the role from all users. Errors: InvalidAuthMgmt for root while authentication is on, RoleNotFound. */
  deleteRole(name: string): void {
    if (this.isEnabled && name === rootName) throw storeError("InvalidAuthMgmt");
    this.requireRole(name);
    this.roles.delete(name);
    this.epoch = Symbol();
    for (const user of this.users.all()) {
      if (!user.roles.includes(name)) continue;
      this.users.set({ ...user, roles: user.roles.filter((held) => held !== name) }, this.currentRevision);
    }
    this.changed();
  }

  /** The holders of a role, without the first ones that take `bytes` of memory. None if the role cannot be deleted. */
  holdersBeyond(role: string, bytes: number): string[] {
    if (this.roles.get(role) === undefined || (this.isEnabled && role === rootName)) return [];
    const names: string[] = [];
    let bytesLeft = bytes;
    for (const { name, roles } of this.users.all()) {
      if (!roles.includes(role)) continue;
      bytesLeft -= this.users.memoryBytesOf(name);
      if (bytesLeft < 0) names.push(name);
    }
    return names;
  }

  /** Replaces the type of a permission for the same range. Errors: PermissionNotGiven, InvalidAuthMgmt, RoleNotFound. */
  grantPermission(
    name: string,
    permission: Permission | undefined,
    merge: typeof mergeAsEtcd = mergeAsEtcd,
  ): void {
    if (permission === undefined) throw storeError("PermissionNotGiven");
    if (!isPermissionRange(permission)) throw storeError("InvalidAuthMgmt");
    const held = this.requireRole(name).permissions;
    // The bytes of a log entry are reused.
    const { permType, key, rangeEnd } = permission;
    const added = { permType, key: copyBytes(key), rangeEnd: copyBytes(rangeEnd) };
    const mayNarrow = permType !== Permission_Type.READWRITE && held.some((old) => isSameRange(old, added));
    this.setRole({ name, permissions: merge(held, added) });
    if (mayNarrow) this.epoch = Symbol();
  }

  /** Errors: RoleNotFound, PermissionNotGranted unless a permission has exactly this range. */
  revokePermission(name: string, range: KeySpan): void {
    const role = this.requireRole(name);
    const permissions = role.permissions.filter((held) => !isSameRange(held, range));
    if (permissions.length === role.permissions.length) throw storeError("PermissionNotGranted");
    this.setRole({ name, permissions });
    this.epoch = Symbol();
  }

  /** Errors: UserNotFound. */
  rolesOf(name: string): readonly string[] {
    return this.requireUser(name).roles;
  }

  /** Errors: RoleNotFound. */
  permissionsOf(role: string): readonly Permission[] {
    const { permissions } = this.requireRole(role);
    return role === rootName ? [rootPermission] : permissions;
  }

  userNames(): readonly string[] {
    return this.users.names();
  }

  roleNames(): readonly string[] {
    return this.roles.names();
  }

  /** All holders of a role keep the same string. */
  private sharedName(role: string): string {
    return this.roles.get(role)?.name ?? role;
  }

  private setUser(user: User): void {
    const wasRoot = user.name === rootName && this.users.get(rootName)?.roles.includes(rootName) === true;
    assert(
      !(this.isEnabled && wasRoot) || user.roles.includes(rootName),
      "root keeps its role while authentication is on",
    );
    this.users.set(user, this.currentRevision);
    this.changed();
  }

  private setRole(role: Role): void {
    this.roles.set(role, this.currentRevision);
    this.changed();
  }

  private requireUser(name: string): User {
    const user = this.users.get(name);
    if (user === undefined) throw storeError("UserNotFound");
    return user;
  }

  private requireRole(name: string): Role {
    const role = this.roles.get(name);
    if (role === undefined) throw storeError("RoleNotFound");
    return role;
  }

  private changed(): void {
    this.forgetGrants();
    this.currentRevision++;
    this.deps.records.setState(
      authRecords.revision,
      new ProtoWriter(16).int64Field(revisionField, this.currentRevision).finish(),
    );
  }
}

/** etcd's text for a hash that is no base64 is the one for a user without a password. */
export function noPasswordHash(): StoreError {
  const text = "auth: authentication failed, password was given for no password user";
  return new StoreError({ code: "Other", status: "Unknown", text });
}

const revisionField = 1;

/** The auth revision in its record. */
export function decodeRevision(bytes: Uint8Array | undefined): Revision {
  if (bytes === undefined) return firstAuthRevision;
  const reader = new ProtoReader(bytes);
  reader.tag();
  return reader.int64();
}
