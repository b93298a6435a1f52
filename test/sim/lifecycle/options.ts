/** What a seed chooses. */
import { Dice } from "../dice.js";

/** accidents.ts has what they do. */
export const accidents = [
  "wipeOne",
  "wipeTwo",
  "wipeAll",
  "oldVolumes",
  "rollBack",
  "rollBackTwo",
  "emptyTwin",
  "restoredTwin",
  "restore",
  "longerList",
] as const;
export type Accident = (typeof accidents)[number];

/** What has the data besides the members: nothing, backups, backups and a standby of them, or a standby over the network. */
export const setups = ["plain", "backups", "directoryStandby", "standby"] as const;

export interface LifecycleOptions {
  readonly seed: number;
  readonly members: number;
  readonly setup: (typeof setups)[number];
  /** In this order. */
  readonly faults: readonly Accident[];
  readonly verbose: boolean;
}

export type LifecycleOverrides = {
  readonly [Name in keyof LifecycleOptions]?: LifecycleOptions[Name] | undefined;
};

export function lifecycleOptionsOf(seed: number, overrides: LifecycleOverrides): LifecycleOptions {
  const dice = (name: string): Dice => Dice.of(seed, name);
  const members = overrides.members ?? dice("members").pick([1, 3, 3]);
  const setup = overrides.setup ?? dice("setup").pick(setups);
  const isPossible = (accident: Accident): boolean => {
    if (["wipeOne", "wipeTwo", "rollBackTwo"].includes(accident)) return members === 3;
    if (accident === "longerList") return members === 1;
    return ["wipeAll", "oldVolumes", "rollBack"].includes(accident) || hasBackups({ setup });
  };
  const possible = accidents.filter(isPossible);
  const faults = overrides.faults ?? [1, 2, 3].map((at) => dice(`accident ${at}`).pick(possible));
  const impossible = faults.find((fault) => !isPossible(fault));
  if (impossible !== undefined)
    throw new Error(`${impossible} cannot happen with --members ${members} --setup ${setup}`);
  return { seed, members, setup, faults, verbose: overrides.verbose ?? false };
}

export function hasBackups({ setup }: Pick<LifecycleOptions, "setup">): boolean {
  return setup === "backups" || setup === "directoryStandby";
}

export function describeLifecycleOptions({ seed, members, setup, faults }: LifecycleOptions): string {
  return `--lifecycle --seed ${seed} --members ${members} --setup ${setup} --faults ${faults.join() || "none"}`;
}
