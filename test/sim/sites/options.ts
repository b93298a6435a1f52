/** The options of a run with two sites. The seed chooses all of them, unless the caller overrides some. */

import { Dice } from "../../support/dice.js";
import { type Fault, optionsOf, type SimOptions } from "../options.js";
import {
  faultFlags,
  type Overrides,
  overridden,
  type RunOptions,
  type Simulator,
} from "../runner/simulator.js";
import { type Promised, promiseNames } from "./findings.js";
import type { SiteName } from "./link.js";
import type { PlantedSiteBug } from "./planted-bugs.js";

/** What the members of both clusters suffer (nemesis.ts). */
const memberFaults = ["kill", "power", "pause", "partition", "slowDisk", "stop"] as const satisfies Fault[];
/** What happens to the link (link-faults.ts). */
export const linkFaults = ["cut", "slow", "reset", "oneWay"] as const;
/** What operators do, and what happens to a whole site (operator.ts). */
export const chapters = ["planned", "loss", "mistake", "restart", "leaders", "majority"] as const;
/** Rarer events, after which the fence must act or must not (disasters.ts). */
export const disasters = [
  "isolation",
  "freeze",
  "force",
  "restore",
  "third",
  "silence",
  "quorum",
  "copy",
] as const;
/** How they do it. */
const habits = ["repeat", "forget", "compact"] as const;
/** What a change of role meets. Like all faults they are drawn independently, so each pair meets in every fourth seed. */
const features = ["backups", "snapshots", "users", "retention"] as const;

/** --auto-compaction-retention, with "retention". */
export const keptRevisions = 30;

export const siteFaults = [
  ...memberFaults,
  ...linkFaults,
  ...chapters,
  ...disasters,
  ...habits,
  ...features,
] as const;
export type SiteFault = (typeof siteFaults)[number];
export type Chapter = (typeof chapters)[number];
export type Disaster = (typeof disasters)[number];
/** Drawn less often, because a disaster takes most of a run. */
const rare: readonly SiteFault[] = ["oneWay", ...disasters];

export interface SitesOptions extends RunOptions {
  readonly members: Readonly<Record<SiteName, number>>;
  /** Simulated time with load and faults. After it, all faults end. */
  readonly durationMs: number;
  readonly faults: readonly SiteFault[];
  /** Clients that read and write. Each has one request at a time. */
  readonly clients: number;
  /** Clients that keep a copy of all keys, as an API server of Kubernetes does. */
  readonly watchers: number;
  /** Mean pause of a client between two requests, in ms. */
  readonly thinkMs: number;
  /** Number of keys that the clients change again and again. */
  readonly keys: number;
  /** Mean time between two faults, for each cluster and for the link, in ms. */
  readonly faultEveryMs: number;
  /** The log is compacted after this many applied entries. */
  readonly snapshotCount: number;
  readonly catchUpEntries: number;
  readonly bug: PlantedSiteBug | undefined;
  /** The promises that the run reports. */
  readonly checks: readonly Promised[];
  /** The run ends as soon as one of these promises is broken. */
  readonly sought: readonly Promised[];
}

export const sitesSimulator: Simulator<SitesOptions> = {
  worker: "sites/worker.ts",
  twiceEvery: 50,
  optionsOf: sitesOptionsOf,
  describe,
};

export function sitesOptionsOf(seed: number, overrides: Overrides<SitesOptions> = {}): SitesOptions {
  const dice = Dice.of(seed, "places");
  const faults = siteFaults.filter((fault) => !rare.includes(fault) && dice.chance(0.5));
  const rareDice = Dice.of(seed, "rare faults");
  faults.push(...rare.filter(() => rareDice.chance(0.2)));
  // Without any of them, there is one site that never changes.
  if (!chapters.some((chapter) => faults.includes(chapter))) faults.push(dice.pick(["planned", "loss"]));
  const options: SitesOptions = {
    seed,
    members: { a: dice.pick([1, 3]), b: dice.pick([1, 3]) },
    durationMs: 30_000,
    faults,
    clients: 2 + dice.below(3),
    watchers: 1 + dice.below(2),
    thinkMs: dice.pick([40, 100, 200]),
    keys: dice.pick([3, 8]),
    faultEveryMs: dice.pick([1_000, 3_000]),
    snapshotCount: dice.pick([20, 100, 1_000]),
    catchUpEntries: dice.pick([5, 40]),
    bug: undefined,
    checks: promiseNames,
    sought: [],
    verbose: false,
  };
  return overridden(options, overrides);
}

/** The options of one of the two clusters. */
export function clusterOptionsOf(options: SitesOptions, site: SiteName): SimOptions {
  const { seed, verbose, faultEveryMs, snapshotCount, catchUpEntries } = options;
  const faults = new Set<Fault>(memberFaults.filter((fault) => options.faults.includes(fault)));
  return {
    ...optionsOf(seed),
    members: options.members[site],
    ...{ verbose, faultEveryMs, snapshotCount, catchUpEntries, faults },
  };
}

function describe(options: SitesOptions): string {
  const { seed, members, durationMs, faults, clients, watchers, thinkMs, keys, faultEveryMs } = options;
  const { snapshotCount, catchUpEntries, bug } = options;
  return (
    `--sites --seed ${seed} --members ${members.a},${members.b} --seconds ${durationMs / 1_000}` +
    ` ${faultFlags(faults, bug)}` +
    ` (clients ${clients}, watchers ${watchers}, pause ${thinkMs} ms, keys ${keys}, fault every ${faultEveryMs} ms,` +
    ` snapshot count ${snapshotCount}, ${catchUpEntries} entries kept)`
  );
}
