/** What a seed chooses. */

import { Dice } from "../../support/dice.js";
import { faultFlags, type Overrides, type RunOptions } from "../runner/simulator.js";
import type { PlantedLifecycleBug } from "./planted-bugs.js";

/** accidents.ts has what they do. */
export const accidents = [
  "wipeOne",
  "wipeTwo",
  "wipeAll",
  "oldVolumes",
  "rollBack",
  "rollBackOne",
  "rollBackTwo",
  "revertOne",
  "changeReleases",
  "emptyTwin",
  "restoredTwin",
  "restore",
  "longerList",
  "wipeFirst",
] as const;
export type Accident = (typeof accidents)[number];

/** The same with --initial-cluster-state=auto: auto/accidents.ts. */
export const autoAccidents = [
  "restartAll",
  "wipeOne",
  "wipeMost",
  "wipeInitial",
  "wipeAll",
  "corruptOne",
  "corruptAll",
  "oldVolume",
  "oldSoleVoter",
  "lostComeBack",
  "sameName",
  "emptyTwin",
  "resize",
  "resizeAndBack",
  "resizeAndWipe",
  "scaleToOne",
] as const;
export type AutoAccident = (typeof autoAccidents)[number];

/** Manual commands and flags in a self-managed cluster: auto/interventions.ts. */
export const interventions = [
  "removeOne",
  "repairOne",
  "addOne",
  "replaceTwo",
  "otherFlag",
  "forceFlagOnOne",
  "forceFlagOnAll",
  "forceBesideDamage",
  "forcedCopy",
  "unforcedCopy",
  "restoreOne",
  "restoreTwo",
  "oldMinority",
  "revertOne",
  "changeReleases",
] as const;
export type Intervention = (typeof interventions)[number];

/** The ways in which a timeline begins, with --timelines: timelines/recoveries.ts. */
export const recoveries = ["restore", "restoreFrom", "force", "failover", "again"] as const;
export type Recovery = (typeof recoveries)[number];

/** What has the data besides the members: nothing, backups, backups and a standby of them, or a standby over the network. */
export const setups = ["plain", "backups", "directoryStandby", "standby"] as const;
const oneSiteSetups = setups.slice(0, 2);

export interface SelfManagedOptions extends RunOptions {
  /** With --initial-cluster-state=auto. */
  readonly auto: boolean;
  /** With clients of etcd, and recoveries that lose writes which they have seen. */
  readonly timelines: boolean;
  readonly members: number;
  readonly setup: (typeof setups)[number];
  /** In this order. */
  readonly faults: readonly (Accident | AutoAccident | Intervention | Recovery)[];
  readonly bug: PlantedLifecycleBug | undefined;
}

export type LifecycleOverrides = Overrides<SelfManagedOptions>;

export function lifecycleOptionsOf(seed: number, overrides: LifecycleOverrides): SelfManagedOptions {
  const dice = (name: string): Dice => Dice.of(seed, name);
  const { auto = false, timelines = false, bug, verbose = false } = overrides;
  const members = overrides.members ?? dice("members").pick(auto ? [3] : [1, 3, 3]);
  const setup = overrides.setup ?? dice("setup").pick(auto || timelines ? oneSiteSetups : setups);
  const isPossible = (accident: Accident): boolean => {
    if (
      ["wipeOne", "wipeTwo", "rollBackOne", "rollBackTwo", "revertOne", "changeReleases"].includes(accident)
    )
      return members === 3;
    if (accident === "longerList" || accident === "wipeFirst") return members === 1;
    return ["wipeAll", "oldVolumes", "rollBack"].includes(accident) || hasBackups({ setup });
  };
  if (auto && (members !== 3 || !oneSiteSetups.includes(setup)))
    throw new Error("--auto runs three initial members without a standby");
  if (timelines && (auto || !oneSiteSetups.includes(setup)))
    throw new Error("--timelines starts its own standbys and self-managed clusters");
  let possible: SelfManagedOptions["faults"] = accidents.filter(isPossible);
  if (auto) possible = [...autoAccidents, ...interventions];
  if (timelines) possible = recoveries;
  const faults = overrides.faults ?? [1, 2, 3].map((at) => dice(`accident ${at}`).pick(possible));
  const impossible = faults.find((fault) => !possible.includes(fault));
  if (impossible !== undefined)
    throw new Error(
      `${impossible} cannot happen with ${modeFlag({ auto, timelines })}--members ${members} --setup ${setup}`,
    );
  return { seed, auto, timelines, members, setup, faults, bug, verbose };
}

function modeFlag({ auto, timelines }: Pick<SelfManagedOptions, "auto" | "timelines">): string {
  return `${auto ? "--auto " : ""}${timelines ? "--timelines " : ""}`;
}

export function hasBackups({ setup }: Pick<SelfManagedOptions, "setup">): boolean {
  return setup === "backups" || setup === "directoryStandby";
}

export function describeLifecycleOptions(options: SelfManagedOptions): string {
  const { seed, members, setup, faults, bug } = options;
  return `--lifecycle ${modeFlag(options)}--seed ${seed} --members ${members} --setup ${setup} ${faultFlags(faults, bug)}`;
}
