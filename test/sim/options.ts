/** The options of one run. The seed chooses all of them, unless the caller overrides some. */

import { Dice } from "../support/dice.js";
import type { PlantedBug } from "../support/planted/planted-bugs.js";
import type { CpuCosts } from "./machine/cpu.js";
import {
  faultFlags,
  type Overrides,
  overridden,
  type RunOptions,
  type Simulator,
} from "./runner/simulator.js";

/** Faults that follow a script. It needs three voters, and its checks apply only without other faults and other writers. */
const scriptedFaults = ["catchUp", "firewall", "distance", "badLink", "fullQuorum"] as const;

export const faults = [
  ...scriptedFaults,
  "loss",
  "duplication",
  "delay",
  "partition",
  "reset",
  "kill",
  "power",
  "failpoint",
  "pause",
  "clock",
  "slowDisk",
  "fullDisk",
  "failedSync",
  "flip",
  "misdirect",
  "membership",
  "joint",
  "transfer",
  "compaction",
  "stop",
  "users",
  "suspend",
  "degraded",
  "tornChange",
  "applyBacklog",
] as const;

export type Fault = (typeof faults)[number];

/** What the fault "degraded" does to a member (degrader.ts). */
export const degradedKinds = [
  "slowDisk",
  "stalledDisk",
  /** As with --wal-dir on a disk of its own. */
  "stalledLog",
  "starved",
  "cutOff",
  "cutFromLeader",
  /** It sends, and receives nothing. */
  "deaf",
  /** The opposite. */
  "mute",
  "killed",
] as const;

export type DegradedKind = (typeof degradedKinds)[number];

export interface SimOptions extends RunOptions {
  readonly members: number;
  /** Simulated time with load and faults. After it, all faults end. */
  readonly durationMs: number;
  readonly faults: ReadonlySet<Fault>;
  readonly degradedKinds: readonly DegradedKind[];
  /** Clients that read and write. Each has one request at a time. */
  readonly clients: number;
  /** Clients that watch. Each has one stream with several watches. */
  readonly watchers: number;
  /** Clients that hold a lease. Each has one at a time. */
  readonly leaseClients: number;
  /** Mean pause of a client between two requests, in ms. */
  readonly thinkMs: number;
  /** Number of keys that the clients use. */
  readonly keys: number;
  /** Mean time between two faults, in ms. */
  readonly faultEveryMs: number;
  /** The log is cut after this many applied entries. */
  readonly snapshotCount: number;
  readonly catchUpEntries: number;
  /** Size of a Raft log segment. */
  readonly segmentBytes: number;
  readonly preVote: boolean;
  /** Absent: work takes no time. */
  readonly cpu?: CpuCosts;
  /** Default: true. */
  readonly admissionControl?: boolean;
  readonly bug: PlantedBug | undefined;
}

export type SimOverrides = Overrides<SimOptions>;

export const clusterSimulator: Simulator<SimOptions> = {
  worker: "worker.ts",
  twiceEvery: 100,
  optionsOf,
  describe,
};

/** Faults of a follower that lags by several membership changes (change-faults.ts). */
export const changeFaults = ["tornChange", "applyBacklog"] as const;

/** Chosen last, so that existing seeds keep their other options. */
const addedLater: ReadonlySet<Fault> = new Set(["stop", "users", "suspend", "degraded", ...changeFaults]);

export function optionsOf(seed: number, overrides: SimOverrides = {}): SimOptions {
  const dice = Dice.of(seed, "options");
  // Each seed has only some kinds of faults, because some bugs appear only if other faults do not interfere.
  const chosen = new Set(
    faults.filter((fault) => !addedLater.has(fault) && !isScripted(fault) && dice.chance(0.45)),
  );
  const options: SimOptions = {
    seed,
    members: dice.chance(0.75) ? 3 : 5,
    durationMs: 30_000,
    faults: chosen,
    clients: 4 + dice.below(5),
    thinkMs: dice.pick([40, 80, 120, 200]),
    keys: dice.pick([3, 8, 20]),
    faultEveryMs: dice.pick([400, 900, 2_000]),
    snapshotCount: dice.pick([40, 150, 1_000]),
    catchUpEntries: dice.pick([5, 40]),
    segmentBytes: dice.pick([8, 16, 64]) * 1024,
    preVote: dice.chance(0.8),
    watchers: dice.below(4),
    leaseClients: dice.below(4),
    degradedKinds,
    bug: undefined,
    verbose: false,
  };
  // These choices must come last, so that existing seeds keep their other options.
  const alone = dice.chance(0.05) ? { members: 1 } : {};
  if (dice.chance(0.45)) chosen.add("stop");
  // The clients of such a seed write less, because they are often refused.
  if (dice.chance(0.2)) chosen.add("users");
  if (dice.chance(0.3)) chosen.add("suspend");
  if (dice.chance(0.3)) chosen.add("degraded");
  for (const fault of changeFaults) if (Dice.of(seed, `option ${fault}`).chance(0.1)) chosen.add(fault);
  if (Dice.of(seed, "option distance").chance(0.05)) chosen.add("distance");
  const onlyDegraded = dice.chance(0.15) ? { faults: new Set<Fault>(["degraded"]) } : {};
  const scripted = scriptedOptions(seed, overrides.faults);
  const all = overridden({ ...options, ...alone, ...onlyDegraded, ...scripted }, overrides);
  // Without pre-vote, a member that was cut off deposes the leader when it comes back.
  return checksAvailability(all.faults) ? { ...all, preVote: true } : all;
}

function isScripted(fault: Fault): boolean {
  return scriptedFaults.some((each) => each === fault);
}

/** The options of a run whose only fault is scripted, because it was `given` or the seed chooses it. Empty for other runs. */
function scriptedOptions(seed: number, given: ReadonlySet<Fault> | undefined): Partial<SimOptions> {
  const dice = Dice.of(seed, "plot");
  const chosen = given ?? new Set(dice.chance(0.08) ? [dice.pick(scriptedFaults)] : []);
  if (chosen.size !== 1 || ![...chosen].every(isScripted)) return {};
  return { faults: chosen, members: 3, clients: 0, leaseClients: 0, preVote: true };
}

/** True if a majority of the members is always healthy and connected (availability-checks.ts). */
export function checksAvailability(chosen: ReadonlySet<Fault>): boolean {
  return chosen.size === 1 && chosen.has("degraded");
}

function describe(options: SimOptions): string {
  const { members, durationMs, clients, watchers, leaseClients, thinkMs, keys, faultEveryMs } = options;
  const { snapshotCount, segmentBytes } = options;
  const chosen = faults.filter((fault) => options.faults.has(fault));
  return (
    `--seed ${options.seed} --members ${members} --seconds ${durationMs / 1_000} ${faultFlags(chosen, options.bug)}` +
    ` (clients ${clients}, watchers ${watchers}, lease clients ${leaseClients}, pause ${thinkMs} ms, keys ${keys}, fault every ${faultEveryMs} ms,` +
    ` snapshot count ${snapshotCount}, segments of ${segmentBytes} bytes, pre-vote ${options.preVote})`
  );
}
