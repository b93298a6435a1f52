import { expect } from "vitest";
import { describeLifecycleOptions, type LifecycleOverrides } from "./options.js";
import { runLifecycleSeeds } from "./run-seeds.js";

/** Runs one seed, which must have no violation. Returns its trace. */
export async function passing(seed: number, overrides: LifecycleOverrides): Promise<string> {
  const range = { from: seed, to: seed, limitMs: Number.POSITIVE_INFINITY, processes: 1 };
  const { options, violation, acknowledged, lines } = (
    await runLifecycleSeeds(range, overrides, () => true)
  )[0]!;
  expect(violation, describeLifecycleOptions(options)).toBeUndefined();
  expect(acknowledged).toBeGreaterThan(10);
  return lines.join("\n");
}
