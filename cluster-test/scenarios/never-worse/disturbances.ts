/** The faults of the comparison, and the seeded plan of them. */
import { Dice } from "../../../test/support/dice.js";
import type { Testbed } from "../../cluster/testbed.js";
import { delaySyncs, freeze, type Heal, routesOf, stalledSyncMs } from "../../faults/degradations.js";

/** The roles of the members when a fault begins. No fault hits the bystander alone. */
export const roles = { leader: 0, follower: 1, bystander: 2 } as const;
const { leader, follower } = roles;

export interface Fault {
  readonly name: string;
  readonly needsStrace?: true;
  readonly kills?: "leader" | "follower";
  /** The leader runs and has its clients, but no quorum. */
  readonly isolatesLeader?: boolean;
  begin(relayed: Pick<Testbed, "cluster" | "links">): Promise<Heal> | Heal;
}

export interface Disturbance {
  readonly fault: Fault;
  readonly lastsMs: number;
  /** The store is compacted before the fault, and during it. Without that, a watch can resume from too early a revision. */
  readonly compacts: boolean;
}

/** Of leases and locks. Short faults stay well below it, and long ones exceed it. */
export const ttlSeconds = 10;

const shortestMs = 300;
const longestMs = 30_000;
const slowSyncMs = 300;

function faultsOf(role: "leader" | "follower"): readonly Fault[] {
  const at = roles[role];
  const disk = (name: string, delayMs: number): Fault => ({
    name: `${name}-${role}`,
    needsStrace: true,
    begin: ({ cluster }) => delaySyncs(cluster, at, delayMs),
  });
  return [
    {
      name: `cut-off-${role}`,
      isolatesLeader: role === "leader",
      begin: ({ cluster, links }) => links.cut(routesOf(cluster, at)),
    },
    { name: `one-way-from-${role}`, begin: ({ links }) => links.cut([[at, leader + follower - at]]) },
    { name: `frozen-${role}`, begin: ({ cluster }) => freeze(cluster, at) },
    {
      name: `killed-${role}`,
      kills: role,
      begin: ({ cluster }) => cluster.kill(at).then(() => () => cluster.restart(at)),
    },
    disk("slow-disk", slowSyncMs),
    disk("stalled-disk", stalledSyncMs),
  ];
}

const faults: readonly Fault[] = [
  {
    name: "cut-link",
    begin: ({ cluster, links }) =>
      links.cut(routesOf(cluster, leader).filter((route) => route.includes(follower))),
  },
  {
    name: "lost-quorum",
    isolatesLeader: true,
    begin: ({ cluster, links }) => links.cut([leader, follower].flatMap((at) => routesOf(cluster, at))),
  },
  ...faultsOf("follower"),
  ...faultsOf("leader"),
];

/** The faults whose names start with one of `prefixes`. Throws if one matches none. */
export function faultsNamed(prefixes: readonly string[]): readonly Fault[] {
  const unknown = prefixes.find((prefix) => !faults.some(({ name }) => name.startsWith(prefix)));
  if (unknown !== undefined)
    throw new Error(`no fault ${unknown}; known are ${faults.map(({ name }) => name).join(", ")}`);
  return faults.filter(({ name }) => prefixes.some((prefix) => name.startsWith(prefix)));
}

/** Does not depend on the other faults of a run, so one fault can be run again alone. Half of the durations are below 3 s. */
export function drawDisturbance(fault: Fault, seed: number, round: string): Disturbance {
  const dice = Dice.of(seed, `${fault.name} ${round}`);
  const lastsMs = shortestMs * (longestMs / shortestMs) ** dice.between(0, 1);
  return { fault, lastsMs: 100 * Math.round(lastsMs / 100), compacts: dice.chance(0.5) };
}

export function describeDisturbance({ fault, lastsMs, compacts }: Disturbance): string {
  return `${fault.name} for ${lastsMs / 1_000} s${compacts ? " with compactions" : ""}`;
}
