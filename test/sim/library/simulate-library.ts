/** One run of the client library, from one seed: programs with copies or locks, far from the members of their cluster. */
import { clientLimits } from "../../../src/client/limits.js";
import { Chronicle } from "../places/chronicle.js";
import { startMs } from "../places/cluster.js";
import { Findings } from "../places/findings.js";
import { Operator } from "../places/operator.js";
import { clusterOptionsOf, type PlacesOptions } from "../places/options.js";
import { World } from "../places/world.js";
import { outsidePromises } from "../scheduler.js";
import { supervised } from "../supervised.js";
import type { Violation } from "../violation.js";
import { CopyProgram } from "./copy-program.js";
import { broken } from "./findings.js";
import type { Ground } from "./ground.js";
import { Journal } from "./journal.js";
import { LockJudge } from "./lock-judge.js";
import { LockProgram } from "./lock-program.js";
import { type LibraryOptions, placesOptionsFor } from "./options.js";
import { plant } from "./planted-bugs.js";
import { Trouble } from "./trouble.js";
import { inVirtualTime } from "./virtual-time.js";
import { Writer } from "./writer.js";

export interface LibraryResult {
  readonly options: LibraryOptions;
  readonly violation: Violation | undefined;
  readonly traceHash: number;
  readonly lines: readonly string[];
  readonly simulatedMs: number;
  /** Number of writes. */
  readonly answered: number;
}

/** Small, because simulated programs would never reach the real ones. */
const smallLimits = {
  clientWatchBacklogBytesMax: 4_000,
  clientLiveBacklogBytesMax: 3_000,
  clientLiveEarlyBytesMax: 1_000,
  clientLiveTurnBytesMax: 1_000,
  clientFirstPageKeys: 2,
  clientPageBytes: 50,
};
const endingUsMax = 120_000_000;

export function simulateLibrary(options: LibraryOptions): Promise<LibraryResult> {
  return outsidePromises(() => {
    const usual = { ...clientLimits };
    Object.assign(clientLimits, smallLimits);
    const takeBack = plant(options.bug);
    try {
      return run(options);
    } finally {
      takeBack();
      Object.assign(clientLimits, usual);
    }
  });
}

function run(options: LibraryOptions): LibraryResult {
  const places = placesOptionsFor(options);
  const world = new World({ a: clusterOptionsOf(places, "a"), b: clusterOptionsOf(places, "b") });
  const { scheduler, trace } = world;
  const journal = new Journal();
  const ground: Ground = {
    world,
    options,
    journal,
    broken: (promise, text) => world.violated(broken(promise, text)),
  };
  const names = Array.from({ length: options.programs }, (_, at) => `p${at}`);
  const hasLocks = options.subject === "locks";
  const lockPrograms = hasLocks ? names.map((name) => new LockProgram(name, ground)) : [];
  const copyPrograms = hasLocks ? [] : names.map((name) => new CopyProgram(name, ground));
  const judge = new LockJudge(ground, lockPrograms);
  const writer = new Writer(ground);
  const trouble = new Trouble(ground);
  const operator = options.faults.includes("change") ? operatorOf(ground, places) : undefined;
  const act = (): void => {
    let troubled: Promise<void> | undefined;
    let operated: Promise<void> | undefined;
    scheduler.after(0, undefined, () => {
      if (operator === undefined) {
        world.clusters.a.start();
        world.clusters.a.trouble();
      }
      operated = operator?.run();
      troubled = trouble.run();
      for (const actor of [writer, ...lockPrograms, ...copyPrograms, ...(hasLocks ? [judge] : [])])
        void actor.run();
    });
    world.until(() => false, options.durationMs * 1_000);
    trace.event("all faults have ended");
    for (const actor of [trouble, writer, ...lockPrograms, ...copyPrograms]) actor.stop();
    operator?.stop();
    let hasEnded = false;
    const end = async (): Promise<void> => {
      await troubled;
      world.line.heal();
      for (const cluster of Object.values(world.clusters)) cluster.calm();
      await operated;
      await operator?.settle();
      // The members elect a leader, and the programs end their calls.
      await world.pause(10_000_000);
      for (const actor of [...copyPrograms, ...(hasLocks ? [judge] : [])]) await actor.finish();
      hasEnded = true;
    };
    scheduler.after(0, undefined, () => void end());
    if (!world.until(() => hasEnded, endingUsMax) && !world.isOver())
      world.violated(new Error("the programs did not come to an end"));
  };
  supervised(
    options.seed,
    (error) => world.violated(error),
    () => inVirtualTime(scheduler, startMs, act),
  );
  return {
    options,
    violation: world.violation,
    traceHash: trace.hash,
    lines: trace.last(options.verbose ? 100_000 : 120),
    simulatedMs: scheduler.nowUs / 1_000,
    answered: writer.answered,
  };
}

/** Its own promises are judged with two places. */
function operatorOf({ world }: Ground, options: PlacesOptions): Operator {
  const findings = new Findings(world.trace);
  return new Operator({ world, options, findings, chronicle: new Chronicle(world.origins, findings) });
}
