/** The rows of the table: a fault, the member that it hits, and the target for quorate. */

import type { ProcessCluster } from "../../../test/support/processes/process-cluster.js";
import type { Testbed } from "../../cluster/testbed.js";
import {
  delaySyncs,
  freeze,
  type Heal,
  intermittently,
  routesOf,
  stalledSyncMs,
  starve,
} from "../../faults/degradations.js";
import type { ClientKind } from "./clients.js";

/** Upper bounds. No row with a target may lose a lease. */
export interface Target {
  /** Requests that failed or were slow, in percent. */
  readonly felt?: number;
  readonly failed?: number;
  /** The longest time without an acknowledged write. */
  readonly writeGapMs?: number;
  readonly elections?: number;
}

/** The shares in the targets are those of a fault that lasts so long. */
export const targetSeconds = 15;

/** Clients feel the start of a fault, which is a larger share of a shorter run. */
export function scaled(target: Target, seconds: number): Target {
  const { felt, failed } = target;
  if (felt === undefined || failed === undefined || seconds >= targetSeconds) return target;
  const share = (percent: number): number => Math.round((10 * percent * targetSeconds) / seconds) / 10;
  return { ...target, felt: share(felt), failed: share(failed) };
}

interface Fault {
  /** `relays`: the links between members go through relays. Other rows have none, because relays add latency. */
  readonly needs?: "strace" | "relays";
  /** True if the degraded member can still forward calls in time, which helps clients that cannot be redirected. */
  readonly canForward?: true;
  begin(cluster: ProcessCluster, at: number, testbed: Testbed): Promise<Heal> | Heal;
}

export interface Row extends Fault {
  readonly name: string;
  readonly hits: "leader" | "follower";
  /** Undefined: no server can help. */
  readonly target: Target | undefined;
  /** Default: the client of the run. */
  readonly client?: ClientKind;
}

const slowDisk = (delayMs: number): Fault => ({
  needs: "strace",
  canForward: true,
  begin: (cluster, at) => delaySyncs(cluster, at, delayMs),
});
const stalledDisk = slowDisk(stalledSyncMs);
const flappingDisk: Fault = {
  ...stalledDisk,
  begin: (cluster, at) =>
    intermittently(() => delaySyncs(cluster, at, stalledSyncMs), { onMs: 1_000, offMs: 2_000 }),
};
const cutOff: Fault = {
  needs: "relays",
  begin: (cluster, at, { links }) => links.cut(routesOf(cluster, at)),
};
const killed: Fault = { begin: (cluster, at) => cluster.kill(at).then(() => () => {}) };

const unnoticed: Target = { felt: 1, failed: 0 };

function row(fault: string, hits: Row["hits"], how: Fault, target: Target | undefined): Row {
  return { ...how, name: `${fault}-${hits}`, hits, target };
}

const frozen = (hits: Row["hits"]): readonly Row[] => [
  row("frozen", hits, { begin: freeze }, undefined),
  { ...row("frozen", hits, { begin: freeze }, { felt: 10, failed: 3 }), client: "quorate" },
];

export const rows: readonly Row[] = [
  row("slow-disk", "follower", slowDisk(100), unnoticed),
  row("slow-disk", "leader", slowDisk(100), unnoticed),
  row("very-slow-disk", "leader", slowDisk(600), unnoticed),
  row("stalled-disk", "follower", stalledDisk, unnoticed),
  row("stalled-disk", "leader", stalledDisk, unnoticed),
  row("flapping-disk", "leader", flappingDisk, { ...unnoticed, elections: 1 }),
  row("killed", "leader", killed, { writeGapMs: 200 }),
  row("cut-off", "follower", cutOff, { felt: 5, failed: 1 }),
  row("cut-off", "leader", cutOff, { felt: 12, failed: 3 }),
  row("starved", "leader", { begin: starve }, { felt: 25, failed: 0 }),
  ...frozen("follower"),
  ...frozen("leader"),
];

/** The rows whose names start with one of `prefixes`. Throws if one matches none. */
export function rowsNamed(prefixes: readonly string[]): readonly Row[] {
  const unknown = prefixes.find((prefix) => !rows.some(({ name }) => name.startsWith(prefix)));
  if (unknown !== undefined)
    throw new Error(
      `no fault ${unknown}; known are ${[...new Set(rows.map(({ name }) => name))].join(", ")}`,
    );
  return rows.filter(({ name }) => prefixes.some((prefix) => name.startsWith(prefix)));
}
