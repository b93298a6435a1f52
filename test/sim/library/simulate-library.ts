/** One run of the client library, from one seed: programs with copies, locks, writes or jobs, far from the members of their cluster. */

import { clientLimits } from "../../../src/client/limits.js";
import { Dice } from "../../support/dice.js";
import { replaceValue } from "../../support/planted/replace-method.js";
import { runChanged } from "../runner/run.js";
import type { Outcome } from "../runner/simulator.js";
import { Chronicle } from "../sites/chronicle.js";
import { startMs } from "../sites/cluster.js";
import { Findings } from "../sites/findings.js";
import { Operator } from "../sites/operator.js";
import { clusterOptionsOf, type SitesOptions } from "../sites/options.js";
import { World } from "../sites/world.js";
import { driftClocks } from "./clocks.js";
import { copyPrograms } from "./copy-program.js";
import { broken } from "./findings.js";
import type { Ground, Programs } from "./ground.js";
import { JobPrograms } from "./job-programs.js";
import { Journal } from "./journal.js";
import { LockJudge } from "./lock-judge.js";
import { type LibraryOptions, sitesOptionsFor } from "./options.js";
import { plant } from "./planted-bugs.js";
import { SetPrograms } from "./set-programs.js";
import { Trouble } from "./trouble.js";
import { inVirtualTime } from "./virtual-time.js";
import { Writer } from "./writer.js";

/** Small, because simulated programs would never reach the real ones. */
const smallLimits = {
  clientWatchBacklogBytesMax: 4_000,
  clientLiveBacklogBytesMax: 3_000,
  clientLiveEarlyBytesMax: 1_000,
  clientLiveTurnBytesMax: 1_000,
  clientFirstPageKeys: 2,
  clientPageBytes: 50,
  clientComparePageBytes: 50,
  clientCompareAgainMs: 2_000,
  clientReleasedLockNamesMax: 4,
};
const endingUsMax = 180_000_000;
/** A pause before an attempt to connect runs to its end. */
const closingUs = 4_000_000;

const programsOf: Record<LibraryOptions["subject"], (names: readonly string[], ground: Ground) => Programs> =
  {
    copies: copyPrograms,
    locks: (names, ground) => new LockJudge(names, ground),
    writes: (names, ground) => new SetPrograms(names, ground),
    jobs: (names, ground) => new JobPrograms(names, ground),
  };

export function simulateLibrary(options: LibraryOptions): Promise<Outcome> {
  const names = Object.keys(smallLimits) as (keyof typeof smallLimits)[];
  const makeLimitsSmall = () => names.map((name) => replaceValue(clientLimits, name, smallLimits[name]));
  return runChanged(
    () => [plant(options.bug), ...makeLimitsSmall()],
    () => run(options),
  );
}

function run(options: LibraryOptions): Outcome {
  const sites = sitesOptionsFor(options);
  const world = new World({ a: clusterOptionsOf(sites, "a"), b: clusterOptionsOf(sites, "b") });
  const { scheduler, trace } = world;
  const journal = new Journal();
  const ground: Ground = {
    world,
    options,
    journal,
    clients: [],
    broken: (promise, text) => world.violated(broken(promise, text)),
  };
  const names = Array.from({ length: options.programs }, (_, at) => `p${at}`);
  const writer = new Writer(ground);
  const trouble = new Trouble(ground);
  const operator = options.faults.includes("change") ? operatorOf(ground, sites) : undefined;
  const act = (timers: ReadonlySet<unknown>): void => {
    // In virtual time, because a new client draws its first endpoint.
    const programs = programsOf[options.subject](names, ground);
    let troubled: Promise<void> | undefined;
    let operated: Promise<void> | undefined;
    scheduler.after(0, undefined, () => {
      if (operator === undefined) {
        world.clusters.a.start();
        world.clusters.a.trouble();
      }
      operated = operator?.run();
      troubled = trouble.run();
      void writer.run();
      programs.start();
    });
    world.until(() => false, options.durationMs * 1_000);
    trace.event("all faults have ended");
    for (const actor of [trouble, writer, programs]) actor.stop();
    operator?.stop();
    let hasEnded = false;
    const end = async (): Promise<void> => {
      await troubled;
      world.link.heal();
      for (const cluster of Object.values(world.clusters)) cluster.calm();
      await operated;
      await operator?.settle();
      // The members elect a leader, and the programs end their calls.
      await world.pause(10_000_000);
      await programs.finish();
      journal.stop();
      await Promise.all(ground.clients.map((client) => client.close()));
      await world.pause(closingUs);
      if (timers.size > 0)
        ground.broken("nothing left", `${timers.size} timers run after all clients were closed`);
      hasEnded = true;
    };
    scheduler.after(0, undefined, () => void end());
    if (!world.until(() => hasEnded, endingUsMax) && !world.isOver())
      world.violated(new Error("the programs did not come to an end"));
  };
  const { random } = Dice.of(options.seed, "programs");
  const machine = { wallMs: startMs, rate: driftClocks(world, options), random: () => random.fraction() };
  world.supervise(() => inVirtualTime(scheduler, machine, act));
  return world.outcome({ writes: writer.answered });
}

/** Its own promises are judged with two sites. */
function operatorOf({ world }: Ground, options: SitesOptions): Operator {
  const findings = new Findings(world.trace);
  return new Operator({ world, options, findings, chronicle: new Chronicle(world.origins, findings) });
}
