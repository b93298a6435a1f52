/** The kinds of data with which a member is filled. Each is written in numbered steps, and can be counted and deleted. */
import { createHash } from "node:crypto";
import { utf8Bytes } from "../../../src/base/bytes.js";
import { Permission_Type } from "../../../src/gen/auth.js";
import * as pb from "../../../src/gen/etcdserver.js";
import { inParallel } from "../../../test/support/clients/raw-client.js";
import type { User } from "../greedy/users.js";

export interface Workload {
  /** What `items` counts. */
  readonly unit: string;
  readonly itemsPerStep: number;
  /** Steps that run at the same time. */
  readonly writers: number;
  /** For data that takes no memory, and would be refused only at the quota. Items for each MiB of the container. */
  readonly itemsPerMibMax?: number;
  /** When these items are refused, a put must still be accepted. */
  readonly leavesRoomForKeys?: true;
  /** As many of these items must fit as in earlier releases. */
  readonly isOrdinary?: true;
  /** The member answers DNS, and so keeps a copy of the records. */
  readonly hasDns?: true;
  write(user: User, step: number): Promise<unknown>;
  /** How many items the member has. */
  count(user: User): Promise<number>;
  deleteAll(user: User): Promise<unknown>;
}

const putsPerTxn = 128;
const allKeys = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };
const numbered = (number: number, bytes: number): string => String(number).padStart(bytes, "0");

/** Longer keys have neither an order nor a common prefix, which is the worst for the key index. */
function keyOf(number: number, bytes: number): string {
  if (bytes < 64) return numbered(number, bytes);
  return createHash("sha256").update(String(number)).digest("hex").padEnd(bytes, "0");
}

const countKeys = async (user: User): Promise<number> =>
  Number((await user.call(pb.KVDefinition, "range", { ...allKeys, countOnly: true })).count);
const deleteKeys = (user: User): Promise<unknown> => user.call(pb.KVDefinition, "deleteRange", allKeys);

function keys(
  keyBytes: number,
  perStep: number,
  value: Uint8Array = Uint8Array.of(1),
  prefix = "",
): Workload {
  const put = (number: number) => ({ key: utf8Bytes(prefix + keyOf(number, keyBytes)), value });
  return {
    unit: "keys",
    itemsPerStep: perStep,
    writers: 8,
    write: (user, step) => user.putAll(times(perStep, (at) => put(step * perStep + at))),
    count: countKeys,
    deleteAll: deleteKeys,
  };
}

const historyPuts = times(putsPerTxn, (at) => ({
  key: utf8Bytes(numbered(at, 200)),
  value: Uint8Array.of(1),
}));

const longHistories: Workload = {
  unit: "revisions",
  isOrdinary: true,
  itemsPerStep: putsPerTxn,
  writers: 8,
  write: (user) => user.putAll(historyPuts),
  count: async (user) => {
    const { kvs } = await user.call(pb.KVDefinition, "range", allKeys);
    return kvs.reduce((sum, { version }) => sum + Number(version), 0);
  },
  deleteAll: deleteKeys,
};

const ttlSeconds = 86_400n;
/** Every other step puts its keys on this lease, whose revocation is one long entry. */
const largeLease = 1n;

const leases: Workload = {
  unit: "leased keys",
  isOrdinary: true,
  itemsPerStep: 16,
  writers: 64,
  write: async (user, step) => {
    const own = BigInt(step) + 1n;
    await user.call(pb.LeaseDefinition, "leaseGrant", { ID: own, TTL: ttlSeconds });
    const lease = step % 2 === 0 ? largeLease : own;
    await user.putAll(times(16, (at) => ({ key: utf8Bytes(numbered(16 * step + at, 20)), lease })));
  },
  count: async (user) => {
    await user.call(pb.LeaseDefinition, "leaseTimeToLive", { ID: largeLease, keys: true });
    return countKeys(user);
  },
  deleteAll: revokeLeases,
};

const leakedLeases: Workload = {
  unit: "leases",
  isOrdinary: true,
  itemsPerStep: 1,
  writers: 256,
  leavesRoomForKeys: true,
  write: (user) => user.call(pb.LeaseDefinition, "leaseGrant", { TTL: ttlSeconds }),
  count: async (user) => (await user.call(pb.LeaseDefinition, "leaseLeases", {})).leases.length,
  deleteAll: revokeLeases,
};

async function revokeLeases(user: User): Promise<void> {
  const { leases: all } = await user.call(pb.LeaseDefinition, "leaseLeases", {});
  await inParallelOver(all, ({ ID }) => user.call(pb.LeaseDefinition, "leaseRevoke", { ID }));
}

const rolesPerUser = 20;
const roleName = (number: number): string => `role-${numbered(number, number < rolesPerUser ? 2_000 : 8)}`;

/** Each step adds a role and a user, who gets that role and the first ones. */
const usersWithRoles: Workload = {
  unit: "users",
  itemsPerStep: 1,
  writers: 64,
  leavesRoomForKeys: true,
  write: async (user, step) => {
    const name = `user-${step}`;
    for (const number of step === 0 ? times(rolesPerUser, (at) => at) : [rolesPerUser + step]) {
      const perm = { permType: Permission_Type.READWRITE, key: utf8Bytes(name), rangeEnd: new Uint8Array(0) };
      await user.call(pb.AuthDefinition, "roleAdd", { name: roleName(number) });
      await user.call(pb.AuthDefinition, "roleGrantPermission", { name: roleName(number), perm });
    }
    await user.call(pb.AuthDefinition, "userAdd", { name, options: { noPassword: true } });
    for (const number of times(rolesPerUser, (at) => (at === 0 && step > 0 ? rolesPerUser + step : at)))
      await user.call(pb.AuthDefinition, "userGrantRole", { user: name, role: roleName(number) });
  },
  count: async (user) => (await user.call(pb.AuthDefinition, "userList", {})).users.length,
  deleteAll: async (user) => {
    // This changes the record of every user.
    await user.call(pb.AuthDefinition, "roleDelete", { role: roleName(1) });
    const { users } = await user.call(pb.AuthDefinition, "userList", {});
    await inParallelOver(users, (name) => user.call(pb.AuthDefinition, "userDelete", { name }));
    const { roles } = await user.call(pb.AuthDefinition, "roleList", {});
    await inParallelOver(roles, (role) => user.call(pb.AuthDefinition, "roleDelete", { role }));
  },
};

const longestBytes = 1_400_000;
const roleNames = async (user: User): Promise<readonly string[]> =>
  (await user.call(pb.AuthDefinition, "roleList", {})).roles;

/** Each key gets its lease with a second put. */
const leasedKeys = (keyBytes: number): Workload => ({
  ...keys(keyBytes, 1),
  write: async (user, step) => {
    const key = utf8Bytes(keyOf(step, keyBytes));
    const { ID: lease } = await user.call(pb.LeaseDefinition, "leaseGrant", { TTL: 86_400n });
    await user.call(pb.KVDefinition, "put", { key });
    await user.call(pb.KVDefinition, "put", { key, lease });
  },
});

const names = (nameBytes: number, writers: number): Workload => ({
  unit: "roles",
  itemsPerStep: 1,
  writers,
  leavesRoomForKeys: true,
  write: (user, step) => user.call(pb.AuthDefinition, "roleAdd", { name: numbered(step, nameBytes) }),
  count: async (user) => (await roleNames(user)).length,
  deleteAll: deleteRoles,
});

const longPermissions: Workload = {
  ...names(0, 8),
  write: async (user, step) => {
    const name = `role-${step}`;
    const key = utf8Bytes(numbered(step, 100_000));
    const perm = { permType: Permission_Type.READ, key, rangeEnd: new Uint8Array(0) };
    await user.call(pb.AuthDefinition, "roleAdd", { name });
    await user.call(pb.AuthDefinition, "roleGrantPermission", { name, perm });
  },
};

async function deleteRoles(user: User): Promise<void> {
  await inParallelOver(await roleNames(user), (role) => user.call(pb.AuthDefinition, "roleDelete", { role }));
}

/** The strings have over ten characters: `JSON.parse` shares shorter ones, and real records are not all equal. */
function dnsRecords(textBytes: number, perStep: number): Workload {
  const value = utf8Bytes(JSON.stringify({ host: "10.100.100.1", text: "t".repeat(textBytes) }));
  return { ...keys(8, perStep, value, "/skydns/local/skydns/"), hasDns: true };
}

export const workloads: Readonly<Record<string, Workload>> = {
  "tiny-keys": { ...keys(8, putsPerTxn), isOrdinary: true },
  "random-keys": { ...keys(100, putsPerTxn), isOrdinary: true },
  "long-keys": keys(4_000, 32),
  "long-leased-keys": leasedKeys(130_500),
  "longest-keys": keys(longestBytes, 1),
  "longest-leased-keys": leasedKeys(longestBytes),
  "long-histories": longHistories,
  "large-values": { ...keys(8, 1, new Uint8Array(1_500_000).fill(1)), itemsPerMibMax: 1 },
  leases,
  "leaked-leases": leakedLeases,
  "users-with-roles": usersWithRoles,
  "short-names": names(20, 256),
  // V8 keeps only one of these in a page of twice its size.
  "half-page-names": names(130_500, 8),
  "longest-names": names(longestBytes, 8),
  "long-permissions": longPermissions,
  "dns-records": dnsRecords(12, putsPerTxn),
  "long-dns-records": dnsRecords(10_000, 8),
};

function times<Item>(count: number, make: (at: number) => Item): Item[] {
  return Array.from({ length: count }, (_, at) => make(at));
}

function inParallelOver<Item>(items: readonly Item[], run: (item: Item) => Promise<unknown>): Promise<void> {
  return inParallel(items.length, 64, (at) => run(items[at]!));
}
