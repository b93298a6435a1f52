/** One run of a self-managed cluster: it is bootstrapped or switched to `auto`, and has its accidents. */
import { type AutoAccident, interventions } from "../options.js";
import type { Manifest } from "../site.js";
import type { World } from "../world.js";
import { AutoAccidents } from "./accidents.js";
import { Checks } from "./checks.js";
import { Interventions } from "./interventions.js";
import { autoFlags, StatefulSet } from "./stateful-set.js";
import { Trouble } from "./trouble.js";

export async function liveSelfManaged(world: World, manifest: Manifest): Promise<void> {
  const { options, dice, trace } = world;
  const set = new StatefulSet(world, "a", manifest);
  const trouble = new Trouble(world, set);
  const checks = new Checks(world, set, trouble);
  const accidents = new AutoAccidents(world, set, trouble, checks);
  const survive = async (accident: AutoAccident | "bootstrap"): Promise<void> => {
    trace.event(`ACCIDENT ${accident}`);
    trouble.begin();
    await accidents[accident]();
    await checks.recovery();
    await trouble.end();
    accidents.snapshotVolumes();
    // Data that were set aside are deleted after some seconds.
    await world.pause(dice.pick([1, 7]));
    await checks.recovery();
  };
  void set.keepWriting();
  if (dice.chance(0.8)) await survive("bootstrap");
  else {
    await switchToAuto(set, checks);
    accidents.snapshotVolumes();
  }
  for (const fault of options.faults) {
    const intervention = interventions.find((name) => name === fault);
    if (intervention === undefined) await survive(fault as AutoAccident);
    else {
      trace.event(`INTERVENTION ${intervention}`);
      await new Interventions(world, set, checks).run(intervention);
      await checks.recovery();
      accidents.afterIntervention(intervention === "restoreTwo");
    }
  }
}

async function switchToAuto(set: StatefulSet, checks: Checks): Promise<void> {
  set.setFlags([]);
  set.start();
  await checks.recovery();
  set.setFlags(autoFlags);
  for (const pod of set.hosts) {
    pod.crash();
    await checks.recovery();
  }
}
