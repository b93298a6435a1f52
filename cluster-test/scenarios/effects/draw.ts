/**
 * Draws requests. Keys, users and leases are few, so that requests meet what earlier ones have left. About one in ten can not
 * succeed, because errors must be the same too.
 */

import type { Random } from "../../../src/base/prng.js";
import { complete, type Fields, type Method } from "./methods.js";

/** What the answers so far have shown. */
export interface Seen {
  readonly revision: bigint;
  readonly hasAuth: boolean;
  /** The kinds of alarms that are on. */
  readonly alarms: ReadonlySet<number>;
  /** Their URLs. */
  readonly learners: readonly string[];
}

export interface Drawn {
  readonly method: Method;
  readonly fields: Fields;
  /** The user who asks; undefined: nobody. */
  readonly user: string | undefined;
}

type Draw = (random: Random, seen: Seen) => Fields;

export function pick<Item>(random: Random, items: readonly Item[]): Item {
  return items[random.below(items.length)]!;
}

const chance = (random: Random, oneIn: number): boolean => random.below(oneIn) === 0;
const bytes = (text: string): Uint8Array => Buffer.from(text, "latin1");

const keys = ["a", "a\0", "b", "b/1", "b/2", "c", "\xff"];
const ends = ["", "", "", "b", "b0", "c", "d", "\0"];
const leases = [1n, 2n, -3n];
const users = ["root", "u", "v"];
const roles = ["root", "r", "s"];
export const password = "p";

/**
 * Nobody listens there. There are many, because etcd derives the id of a member from its URL and the time in seconds, and gives another
 * error when both are the same.
 */
const memberUrl = (random: Random): string => `http://127.${random.below(250)}.${random.below(250)}.1:1`;

/**
 * Without authentication, the end can be below the key. With it, whether etcd permits such an empty range depends on the shape of its
 * tree of permissions.
 */
function span(random: Random, { hasAuth }: Seen): Fields {
  const key = chance(random, 40) ? "" : pick(random, keys);
  const end = pick(random, ends);
  const isEmpty = end > "\0" && end <= key;
  return { key: bytes(key), rangeEnd: bytes(hasAuth && isEmpty ? "" : end) };
}

/** A revision that exists, mostly. */
function revision(random: Random, { revision: now }: Seen): bigint {
  return now + 1n - BigInt(random.below(chance(random, 4) ? 40 : 8));
}

const range: Draw = (random, seen) => ({
  ...span(random, seen),
  ...(chance(random, 3) && { revision: revision(random, seen) }),
  ...(chance(random, 3) && { limit: BigInt(random.below(4)) }),
  ...(chance(random, 3) && { sortOrder: random.below(3), sortTarget: random.below(5) }),
  ...(chance(random, 6) && { minModRevision: revision(random, seen) }),
  ...(chance(random, 6) && { maxCreateRevision: revision(random, seen) }),
  // With another order, etcd 3.7 leaves out the leases. Earlier releases do not, and neither do we.
  ...(chance(random, 6) && { keysOnly: true, sortTarget: 4 }),
  ...(chance(random, 6) && { countOnly: true }),
});

const put: Draw = (random) => {
  const ignoreValue = chance(random, 8);
  const ignoreLease = chance(random, 8);
  return {
    key: bytes(chance(random, 60) ? "" : pick(random, keys)),
    ...((!ignoreValue || chance(random, 9)) && { value: bytes("v".repeat(random.below(9))) }),
    ...((!ignoreLease || chance(random, 9)) && chance(random, 3) && { lease: pick(random, leases) }),
    prevKv: chance(random, 4),
    ignoreValue,
    ignoreLease,
  };
};

const deleteRange: Draw = (random, seen) => ({ ...span(random, seen), prevKv: chance(random, 3) });

const isOpen = ({ rangeEnd }: Fields): boolean => Buffer.from(rangeEnd as Uint8Array).equals(bytes("\0"));

/** The place of each kind of operand in the request. */
const operands = ["version", "createRevision", "modRevision", "value", "lease"] as const;

const compare: Draw = (random, seen) => {
  const target = random.below(5);
  const $case = operands[chance(random, 12) ? random.below(5) : target]!;
  const value = {
    version: () => BigInt(random.below(4)),
    createRevision: () => (chance(random, 2) ? 0n : revision(random, seen)),
    modRevision: () => (chance(random, 2) ? 0n : revision(random, seen)),
    value: () => bytes("v".repeat(random.below(4))),
    lease: () => pick(random, [0n, ...leases]),
  }[$case]();
  return complete("Compare", {
    ...span(random, seen),
    result: random.below(4),
    target,
    ...(!chance(random, 12) && { targetUnion: { $case, value } }),
  });
};

function operation(random: Random, seen: Seen, depth: number): Fields {
  const kinds = ["requestRange", "requestPut", "requestPut", "requestDeleteRange", "requestTxn"] as const;
  const $case = pick(random, depth < 3 ? kinds : kinds.slice(0, 4));
  const value = {
    requestRange: () => range(random, seen),
    requestPut: () => put(random, seen),
    // etcd accepts a put beside a delete without an end that covers it, and some of these end the process. Ours refuse all.
    requestDeleteRange: () => {
      const request = deleteRange(random, seen);
      return { ...request, ...(isOpen(request) && { rangeEnd: bytes("") }) };
    },
    requestTxn: () => txn(random, seen, depth + 1),
  }[$case]();
  return { request: { $case, value: complete(`${$case.slice("request".length)}Request`, value) } };
}

function txn(random: Random, seen: Seen, depth = 0): Fields {
  const some = (max: number, draw: () => Fields): Fields[] => Array.from({ length: random.below(max) }, draw);
  return {
    compare: some(3, () => compare(random, seen)),
    success: some(4, () => operation(random, seen, depth)),
    failure: some(3, () => operation(random, seen, depth)),
  };
}

/** They never end by themselves: a lease with a lower time may do so at one program first. */
const leaseSeconds = (random: Random): bigint => (chance(random, 12) ? 9_000_000_001n : 1_000n);

const permission: Draw = (random) => {
  const end = pick(random, ends);
  return { permType: random.below(3), key: bytes(pick(random, keys)), rangeEnd: bytes(end) };
};

const user: Draw = (random) => ({ name: chance(random, 30) ? "" : pick(random, users) });
const role = (random: Random): string => (chance(random, 30) ? "" : pick(random, roles));
const lease: Draw = (random) => ({ ID: chance(random, 30) ? 9n : pick(random, leases) });
const nothing: Draw = () => ({});

/** Each with its weight. */
const keyDraws: readonly (readonly [weight: number, method: Method, draw: Draw])[] = [
  [20, "KV/Put", put],
  [8, "KV/DeleteRange", deleteRange],
  [25, "KV/Txn", (random, seen) => txn(random, seen)],
  [12, "KV/Range", range],
  [3, "KV/Compact", (random, seen) => ({ revision: revision(random, seen), physical: true })],
  [6, "Lease/LeaseGrant", (random, seen) => ({ ...lease(random, seen), TTL: leaseSeconds(random) })],
  [3, "Lease/LeaseRevoke", lease],
  [2, "Lease/LeaseTimeToLive", (random, seen) => ({ ...lease(random, seen), keys: chance(random, 2) })],
  [1, "Lease/LeaseLeases", nothing],
  [3, "Maintenance/HashKV", (random, seen) => ({ revision: revision(random, seen) })],
];

const userDraws: readonly (readonly [weight: number, method: Method, draw: Draw])[] = [
  // These three turn authentication on: without it, permissions do not count.
  [3, "Auth/UserAdd", () => ({ name: "root", password })],
  [3, "Auth/UserGrantRole", () => ({ user: "root", role: "root" })],
  [3, "Auth/AuthEnable", nothing],
  [1, "Auth/AuthStatus", nothing],
  [3, "Auth/UserAdd", (random) => ({ name: pick(random, ["", "u", "u", "v", "v"]), ...credentials(random) })],
  [1, "Auth/UserDelete", user],
  [1, "Auth/UserChangePassword", (random, seen) => ({ ...user(random, seen), password })],
  [
    1,
    "Auth/UserChangePassword",
    (random) => ({ name: pick(random, ["", "u", "v"]), hashedPassword: "no hash" }),
  ],
  [5, "Auth/UserGrantRole", (random) => ({ user: pick(random, users), role: role(random) })],
  [1, "Auth/UserRevokeRole", (random) => ({ name: pick(random, users), role: role(random) })],
  [1, "Auth/UserGet", user],
  [1, "Auth/UserList", nothing],
  [3, "Auth/RoleAdd", (random) => ({ name: role(random) })],
  [1, "Auth/RoleDelete", (random) => ({ role: role(random) })],
  [8, "Auth/RoleGrantPermission", (random, seen) => ({ name: role(random), perm: permission(random, seen) })],
  [3, "Auth/RoleRevokePermission", (random, seen) => ({ role: role(random), ...permission(random, seen) })],
  [1, "Auth/RoleGet", (random) => ({ role: role(random) })],
  [1, "Auth/RoleList", nothing],
];

const credentials = (random: Random): Fields =>
  chance(random, 6) ? { options: { noPassword: true } } : { password };

/** `ID` is the URL of the member; its number differs between the programs. */
const member: Draw = (random, { learners }) => ({
  ID: learners[random.below(learners.length + 1)] ?? "none",
});
const peerURLs: Draw = (random, { learners }) => ({
  peerURLs: [(chance(random, 4) ? learners[0] : undefined) ?? memberUrl(random)],
});

const clusterDraws: readonly (readonly [weight: number, method: Method, draw: Draw])[] = [
  [3, "Cluster/MemberAdd", (random) => ({ peerURLs: [memberUrl(random)], isLearner: true })],
  [2, "Cluster/MemberRemove", member],
  [2, "Cluster/MemberUpdate", (random, seen) => ({ ...member(random, seen), ...peerURLs(random, seen) })],
  [1, "Cluster/MemberPromote", member],
  [1, "Cluster/MemberList", nothing],
  [1, "Maintenance/Alarm", (random) => ({ action: 1, memberID: 7n, alarm: random.below(3) })],
  [1, "Maintenance/Alarm", nothing],
];

const draws = [...keyDraws, ...userDraws, ...clusterDraws];
const sum = draws.reduce((total, [weight]) => total + weight, 0);

export function drawRequest(random: Random, seen: Seen): Drawn {
  // Before its log, ours looks at permissions first, and etcd at alarms.
  const hasAlarm = seen.alarms.size > 0;
  const askers = hasAlarm ? ["root"] : ["root", ...users, ...users, undefined];
  const user = seen.hasAuth ? pick(random, askers) : undefined;
  // Otherwise most of the run would be refusals.
  if (hasAlarm && chance(random, 8)) {
    const fields = { action: 2, memberID: 7n, alarm: pick(random, [...seen.alarms]) };
    return { method: "Maintenance/Alarm", fields, user };
  }
  if (seen.hasAuth && chance(random, 200)) return { method: "Auth/AuthDisable", fields: {}, user: "root" };
  let left = random.below(sum);
  for (const [weight, method, draw] of draws) {
    left -= weight;
    if (left < 0) return { method, fields: draw(random, seen), user };
  }
  throw new Error("the weights sum up to `sum`");
}
