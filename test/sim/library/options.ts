/** The options of a run with the client library. The seed chooses all of them, unless the caller overrides some. */

import { Dice } from "../../support/dice.js";
import {
  faultFlags,
  type Overrides,
  overridden,
  type RunOptions,
  type Simulator,
} from "../runner/simulator.js";
import { type SitesOptions, sitesOptionsOf } from "../sites/options.js";
import type { PlantedLibraryBug } from "./planted-bugs.js";

/**
 * What happens to the members (nemesis.ts), and to the link, the history and the store (trouble.ts). With "change", a second cluster follows the
 * first, and they change places. With "drift", clocks run fast or slow (clocks.ts). With "etcd", the members cannot prove
 * their timeline. With "failover", which needs "change" and the subject "locks", the primary is lost too, with its last writes.
 */
const memberFaults = ["kill", "power", "pause", "partition", "slowDisk", "stop"] as const;
export const troubles = ["cut", "outage", "reset", "compact", "restore"] as const;

export const libraryFaults = [...memberFaults, ...troubles, "change", "drift", "etcd", "failover"] as const;
export const subjects = ["copies", "locks", "writes", "jobs"] as const;
export type LibraryFault = (typeof libraryFaults)[number];
export type TroubleKind = (typeof troubles)[number];

export interface LibraryOptions extends RunOptions {
  readonly members: number;
  /** Simulated time with load and faults. After it, all faults end. */
  readonly durationMs: number;
  /** A store from a backup has old locks and leases, and lacks writes, so the programs keep only copies there. */
  readonly subject: (typeof subjects)[number];
  readonly faults: readonly LibraryFault[];
  /** Programs that use the library. */
  readonly programs: number;
  readonly bug: PlantedLibraryBug | undefined;
}

export const librarySimulator: Simulator<LibraryOptions> = {
  worker: "library/worker.ts",
  twiceEvery: 50,
  optionsOf: libraryOptionsOf,
  describe,
};

export function libraryOptionsOf(seed: number, overrides: Overrides<LibraryOptions> = {}): LibraryOptions {
  const dice = Dice.of(seed, "library");
  const drawn: LibraryOptions = {
    seed,
    members: dice.pick([1, 3]),
    durationMs: 20_000,
    subject: dice.pick(subjects),
    faults: libraryFaults.filter(() => dice.chance(0.5)),
    programs: 2 + dice.below(3),
    bug: undefined,
    verbose: false,
  };
  const options = overridden(drawn, overrides);
  const hasStandby = options.faults.includes("change");
  const isPossible = (fault: LibraryFault): boolean => {
    if (fault === "restore") return options.subject === "copies" && !hasStandby;
    return fault !== "failover" || (options.subject === "locks" && hasStandby);
  };
  return { ...options, faults: options.faults.filter(isPossible) };
}

/** The options of the cluster and of the link to it. */
export function sitesOptionsFor({ seed, members, faults, verbose }: LibraryOptions): SitesOptions {
  const ofMembers = memberFaults.filter((fault) => faults.includes(fault));
  const chapter = faults.includes("failover") ? "loss" : "planned";
  return sitesOptionsOf(seed, { members: { a: members, b: 1 }, faults: [...ofMembers, chapter], verbose });
}

function describe(options: LibraryOptions): string {
  const { seed, members, durationMs, subject, faults, programs, bug } = options;
  return (
    `--library --seed ${seed} --members ${members} --seconds ${durationMs / 1_000} --subject ${subject}` +
    ` ${faultFlags(faults, bug)} (programs ${programs})`
  );
}
