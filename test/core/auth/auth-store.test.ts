/** If these fail, members disagree about users, or somebody locks everybody out of a cluster. */
import { beforeEach, describe, expect, test } from "vitest";
import { utf8Bytes } from "../../../src/base/bytes.js";
import { storeError } from "../../../src/base/etcd/errors.js";
import { AuthStore } from "../../../src/core/auth/auth-store.js";
import { encodeRole } from "../../../src/core/auth/records.js";
import { SessionTable } from "../../../src/core/auth/sessions.js";
import { Permission_Type } from "../../../src/gen/auth.js";
import { MemoryState } from "../../support/fakes/memory-state.js";
import { testMemory } from "../../support/fakes/test-memory.js";

const { READ, WRITE, READWRITE } = Permission_Type;
const passwordHash = Uint8Array.from(utf8Bytes("a hash"));

function permission(permType: Permission_Type, key: string, rangeEnd = "") {
  return { permType, key: utf8Bytes(key), rangeEnd: utf8Bytes(rangeEnd) };
}

let records: MemoryState;
let sessions: SessionTable;
let auth: AuthStore;

function addUser(name: string, ...roles: readonly string[]): void {
  auth.addUser({ name, passwordHash, noPassword: false });
  for (const role of roles) auth.grantRole(name, role);
}

beforeEach(() => {
  records = new MemoryState();
  sessions = new SessionTable({ ttlMs: 1_000, nowMs: 0 });
  sessions.noteCaughtUp();
  auth = new AuthStore({ records, sessions, shares: testMemory.shares });
});

describe("the auth revision", () => {
  test("grows by one with each change, also one that repeats what is there", () => {
    expect(auth.revision).toBe(1);
    addUser("root", "root");
    expect(auth.revision).toBe(3);
    auth.addRole("r");
    auth.grantPermission("r", permission(READ, "a"));
    auth.grantPermission("r", permission(READ, "a"));
    expect(auth.revision).toBe(6);
  });

  test("stays for a role already held, failures, enable, and a disable that changes nothing", () => {
    addUser("root", "root");
    const { revision } = auth;
    auth.grantRole("root", "root");
    expect(() => auth.deleteUser("nobody")).toThrow(storeError("UserNotFound"));
    auth.disable();
    auth.enable();
    expect(auth.revision).toBe(revision);
    auth.disable();
    expect(auth.revision).toBe(revision + 1);
  });
});

describe("root", () => {
  test("must exist with its role before authentication is enabled", () => {
    expect(() => auth.enable()).toThrow(storeError("RootUserNotExist"));
    addUser("root");
    expect(() => auth.enable()).toThrow(storeError("RootRoleNotExist"));
    auth.grantRole("root", "root");
    auth.enable();
    expect(auth.enabled).toBe(true);
  });

  test("keeps its user, its role and its grant while authentication is on", () => {
    auth.addRole("root");
    addUser("root", "root");
    auth.enable();
    const refused = storeError("InvalidAuthMgmt");
    expect(() => auth.deleteUser("root")).toThrow(refused);
    expect(() => auth.deleteRole("root")).toThrow(refused);
    expect(() => auth.revokeRole("root", "root")).toThrow(refused);
    auth.disable();
    auth.revokeRole("root", "root");
    auth.deleteRole("root");
    auth.deleteUser("root");
    expect(auth.userNames()).toEqual([]);
  });

  test("can be granted without being stored, and then has no permissions to show", () => {
    addUser("root", "root");
    expect(() => auth.permissionsOf("root")).toThrow(storeError("RoleNotFound"));
    auth.addRole("root");
    const [shown] = auth.permissionsOf("root");
    expect(shown).toEqual({ permType: READWRITE, key: new Uint8Array(), rangeEnd: Uint8Array.of(0) });
  });
});

describe("permissions", () => {
  beforeEach(() => auth.addRole("r"));

  const types = (): readonly number[] => auth.permissionsOf("r").map(({ permType }) => permType);

  /** A member of etcd would otherwise take a write that ours refuse. */
  test("of the same range are replaced only where no other range with the same key comes first, as in etcd", () => {
    auth.grantPermission("r", permission(READ, "a", "c"));
    auth.grantPermission("r", permission(READ, "a"));
    auth.grantPermission("r", permission(WRITE, "a", "c"));
    expect(types()).toEqual([WRITE, READ]);
    auth.grantPermission("r", permission(WRITE, "a"));
    expect(types()).toEqual([WRITE, READ, WRITE]);
  });

  test("are sorted by key, and revoked exactly as they were granted", () => {
    auth.grantPermission("r", permission(READ, "m", "\0"));
    auth.grantPermission("r", permission(READ, "a", "c"));
    expect(auth.permissionsOf("r").map(({ key }) => Buffer.from(key).toString())).toEqual(["a", "m"]);
    expect(() => auth.revokePermission("r", permission(READ, "a"))).toThrow(
      storeError("PermissionNotGranted"),
    );
    auth.revokePermission("r", permission(WRITE, "a", "c"));
    expect(auth.permissionsOf("r")).toHaveLength(1);
  });

  // Known bug (access): An empty permission range matched everything.
  test("need a key and an end above it", () => {
    const refused = storeError("InvalidAuthMgmt");
    expect(() => auth.grantPermission("r", undefined)).toThrow(storeError("PermissionNotGiven"));
    expect(() => auth.grantPermission("r", permission(READ, ""))).toThrow(refused);
    expect(() => auth.grantPermission("r", permission(READ, "b", "b"))).toThrow(refused);
    expect(() => auth.grantPermission("r", permission(READ, "b", "a"))).toThrow(refused);
  });

  test("do not change with the bytes of the request, whose memory is used again", () => {
    const request = permission(READ, "a");
    auth.grantPermission("r", request);
    request.key.fill(0);
    expect(auth.permissionsOf("r")[0]?.key).toEqual(utf8Bytes("a"));
  });
});

test("a deleted role leaves all users", () => {
  auth.addRole("r");
  auth.addRole("s");
  addUser("u", "s", "r");
  expect(auth.rolesOf("u")).toEqual(["r", "s"]);
  auth.deleteRole("r");
  expect(auth.rolesOf("u")).toEqual(["s"]);
});

// Known bug (durability): Changes of users applied a second time after a restart.
test("a restart finds the same users, roles and revision, whatever their names are", () => {
  const names = ["root", "é/ü", "x".repeat(10_000), "😀"];
  for (const name of names) {
    addUser(name);
    auth.addRole(name);
    auth.grantPermission(name, permission(READ, "a", "b"));
    auth.grantRole(name, name);
  }
  auth.deleteUser("😀");
  auth.enable();
  const restarted = new AuthStore({ records, sessions, shares: testMemory.shares });
  expect(restarted.enabled).toBe(true);
  expect(restarted.revision).toBe(auth.revision);
  expect(restarted.userNames()).toEqual(auth.userNames());
  expect(restarted.userNames()).toHaveLength(names.length - 1);
  for (const name of restarted.userNames()) expect(restarted.user(name)).toEqual(auth.user(name));
  const encoded = (of: AuthStore, name: string) =>
    Buffer.from(encodeRole({ name, permissions: of.permissionsOf(name) }));
  for (const name of names) expect(encoded(restarted, name)).toEqual(encoded(auth, name));
});

describe("a user that a stream has known", () => {
  let since: number;
  const loaded = (from: MemoryState) => new AuthStore({ records: from, sessions, shares: testMemory.shares });
  beforeEach(() => {
    addUser("root", "root");
    addUser("u");
    auth.enable();
    since = auth.revision;
  });

  test("is deleted also if its name was added again, by the log and by a snapshot", () => {
    auth.changePassword("u", passwordHash);
    expect([auth.wasDeleted("u", since), loaded(records).wasDeleted("u", since)]).toEqual([false, false]);
    auth.deleteUser("u");
    addUser("u");
    expect([auth.wasDeleted("u", since), loaded(records).wasDeleted("u", since)]).toEqual([true, true]);
    expect(auth.wasDeleted("u", auth.revision)).toBe(false);
  });

  test("is not deleted by a snapshot of etcd, whose records have other names", () => {
    const imported = new MemoryState();
    for (const [key, value] of records.listState(""))
      imported.setState(key.replace("auth/user/", "auth/user/restored-9"), value);
    expect(loaded(imported).wasDeleted("u", since)).toBe(false);
  });

  test("is not deleted by the empty store before a full resync, but by an older store that lacks it", () => {
    const other = loaded(new MemoryState());
    expect(other.wasDeleted("u", since)).toBe(false);
    other.addUser({ name: "root", passwordHash, noPassword: false });
    other.grantRole("root", "root");
    other.enable();
    expect(other.wasDeleted("u", since)).toBe(true);
  });

  test("can be deleted while authentication is off, which counts when it is on again", () => {
    auth.disable();
    auth.deleteUser("u");
    expect(auth.wasDeleted("u", since)).toBe(false);
    auth.enable();
    expect(auth.wasDeleted("u", since)).toBe(true);
  });
});

describe("a simple token", () => {
  beforeEach(() => {
    addUser("root", "root");
    addUser("u");
    auth.enable();
    auth.logIn("u", "t1");
    auth.logIn("root", "t2");
  });

  test("ends with the user's new password or deletion, and no other does", () => {
    expect(sessions.use("t1")).toBe("u");
    auth.changePassword("u", passwordHash);
    expect([sessions.use("t1"), sessions.use("t2")]).toEqual([undefined, "root"]);
    auth.logIn("u", "t3");
    auth.deleteUser("u");
    expect([sessions.use("t3"), sessions.use("t2")]).toEqual([undefined, "root"]);
  });

  test("ends when authentication is disabled, and when a snapshot replaces the users", () => {
    auth.disable();
    expect(sessions.use("t1")).toBeUndefined();
    auth.enable();
    auth.logIn("u", "t4");
    new AuthStore({ records, sessions, shares: testMemory.shares });
    expect(sessions.use("t4")).toBeUndefined();
  });

  test("ends when it was not used for the time to live", () => {
    sessions.tick(600);
    expect(sessions.use("t1")).toBe("u");
    sessions.tick(1_100);
    expect([sessions.use("t1"), sessions.use("t2")]).toEqual(["u", undefined]);
    sessions.tick(2_100);
    expect(sessions.use("t1")).toBeUndefined();
  });

  test("is given to nobody while authentication is off, nor to unknown users and those without a password", () => {
    auth.addUser({ name: "certificate", passwordHash, noPassword: true });
    expect(() => auth.logIn("certificate", "t")).toThrow(storeError("AuthFailed"));
    expect(() => auth.logIn("nobody", "t")).toThrow(storeError("AuthFailed"));
    auth.disable();
    expect(() => auth.logIn("u", "t")).toThrow(storeError("AuthNotEnabled"));
    expect(sessions.use("t")).toBeUndefined();
  });
});
