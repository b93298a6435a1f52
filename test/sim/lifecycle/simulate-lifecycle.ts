/** One run: a cluster starts, has its accidents, and is recovered after each. */

import { Dice } from "../../support/dice.js";
import type { Outcome } from "../runner/simulator.js";
import { outsidePromises } from "../scheduler.js";
import { Accidents } from "./accidents.js";
import { liveSelfManaged } from "./auto/live.js";
import { Operator } from "./operator.js";
import { type Accident, hasBackups, type SelfManagedOptions } from "./options.js";
import { runBounded } from "./run-bounded.js";
import { type Manifest, Site } from "./site.js";
import { startStandby } from "./standby.js";
import { Namespace } from "./system/net.js";
import { Runtime } from "./system/runtime.js";
import { liveThroughTimelines } from "./timelines/live.js";
import { World } from "./world.js";

export interface LifecycleJob extends SelfManagedOptions {
  /** The bundle of the product. It is the same in all runs of a process, which compiles it once. */
  readonly source: string;
}

let runtime: Runtime | undefined;

export function simulateLifecycle(options: LifecycleJob): Promise<Outcome> {
  return outsidePromises(() => {
    runtime ??= new Runtime(options.source);
    const world = new World(options, runtime);
    const { scheduler, trace } = world;
    let isOver = false;
    scheduler.after(0, undefined, async () => {
      await lifeOf(options)(world, manifestOf(world)).catch(world.violated);
      isOver = true;
    });
    world.supervise(() => runBounded(scheduler, () => isOver || world.isOver()));
    // The first accident may explain the last violation.
    return {
      ...world.outcome({ writes: world.writes }),
      lines: trace.last(Number.POSITIVE_INFINITY),
    };
  });
}

function lifeOf({ auto, timelines }: SelfManagedOptions): typeof live {
  if (timelines) return liveThroughTimelines;
  return auto ? liveSelfManaged : live;
}

function manifestOf({ options, dice }: World): Manifest {
  const backupFlags = [
    "--backup-dir=/backups",
    `--backup-interval=${dice.pick(["10s", "24h"])}`,
    `--backup-keep=${dice.pick([1, 2])}`,
  ];
  const logFlags = dice.pick([[], ["--snapshot-count=20", "--snapshot-catchup-entries=10"]]);
  const flags = [...logFlags, ...(hasBackups(options) ? backupFlags : [])];
  return { subnet: "10.0.0", members: options.members, flags };
}

async function live(world: World, manifest: Manifest): Promise<void> {
  const { options, dice, trace } = world;
  const site = new Site(world, "a", new Namespace(), manifest);
  const operator = new Operator(world, site);
  const accidents = new Accidents(world, site, operator);
  site.start();
  void site.keepWriting();
  await operator.recover();
  const standby = startStandby(site, world);
  await world.pause(dice.between(2, 10));
  for (const accident of options.faults) {
    await operator.recover();
    trace.event(`ACCIDENT ${accident}`);
    const crashes = Dice.of(options.seed, `crash at ${world.scheduler.nowUs}`);
    void world.pause(crashes.exponential(30)).then(() => crashes.pick(site.hosts).crash());
    await accidents[accident as Accident]();
    await operator.recover();
    // Retention, resyncs and the deletion of data that were set aside take their time.
    await world.pause(dice.pick([1, 10, 35]));
    if (standby !== undefined) await operator.followAdvice(standby);
  }
  await world.pause(10);
  await operator.recover();
}
