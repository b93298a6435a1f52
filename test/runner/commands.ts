/** The commands that the release checks and the nightly run have in common. */
import type { Check } from "./checklist.js";

/** Only a check that hangs may reach it, because the speed of the host must not decide. */
export const limitMinutes = 60;

export function check(name: string, command: string, shows: string): Check {
  return { name, command, shows, limitMinutes };
}

export const scenario = (args: string): string => `npm run cluster-test -- ${args}`;

/** `files`: the names of files in test/packaging/long. Without any, all run. */
export function packageTest(files: readonly string[], except: readonly string[] = []): string {
  const pathOf = (name: string): string => `test/packaging/long/${name}.check.ts`;
  const chosen = files.length === 0 ? ["test/packaging/long/"] : files.map(pathOf);
  return ["npm run package-test --", ...chosen, ...except.map((name) => `--exclude ${pathOf(name)}`)].join(
    " ",
  );
}

/** Seeds that no run has tried. Each simulator prints the options that replay a failure. */
export function freshSeeds(minutes: number): readonly Check[] {
  const seed = Math.floor(Date.now() / 1_000) % 1e9;
  const seeds = `--seeds ${seed}..${seed + 99_999} --minutes ${minutes} --processes 1`;
  const simulate = (name: string, args: string, shows: string) =>
    check(`sim-${name}`, `npm run sim -- ${args}`, shows);
  return [
    simulate("cluster", seeds, "a cluster keeps its guarantees"),
    simulate("sites", `--sites ${seeds}`, "a primary and its standby keep theirs"),
    simulate("library", `--library ${seeds}`, "the client's live copies, locks and queues keep theirs"),
    simulate("lifecycle", `--lifecycle ${seeds}`, "no lost volume or restore leaves two clusters, or none"),
    simulate("self-managed", `--lifecycle --auto ${seeds}`, "the same holds for a self-managed cluster"),
    simulate(
      "timelines",
      `--lifecycle --timelines ${seeds}`,
      "etcd's clients see the true state after a recovery",
    ),
    simulate("fleet", `--fleet ${seeds}`, "reboots in turn take no service down"),
    simulate("overload", `--overload --seed ${seed}`, "a flood only slows a cluster down"),
  ];
}
