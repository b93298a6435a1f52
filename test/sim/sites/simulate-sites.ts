/** One run with two sites, from one seed: two clusters, their link, programs that use both, and an operator. */

import type { Coverage } from "../checks/coverage.js";
import type { Violation } from "../checks/violation.js";
import { outsidePromises } from "../scheduler.js";
import { supervised } from "../supervised.js";
import { Chronicle } from "./chronicle.js";
import { Program, type ProgramDeps } from "./clients.js";
import { SitesEnding } from "./ending.js";
import { type Finding, Findings, type Promised } from "./findings.js";
import { LinkFaults } from "./link-faults.js";
import { Observer } from "./observer.js";
import { Operator } from "./operator.js";
import { clusterOptionsOf, type SitesOptions } from "./options.js";
import { plantShared } from "./planted-bugs.js";
import { Restores } from "./restores.js";
import { UserAdministrator } from "./users.js";
import { CopyKeeper } from "./watchers.js";
import { World } from "./world.js";

export interface SitesResult {
  readonly options: SitesOptions;
  /** A member has stopped, or a cluster has broken a promise of Raft. The run ends there. */
  readonly violation: Violation | undefined;
  readonly findings: readonly Finding[];
  readonly traceHash: number;
  readonly lines: readonly string[];
  readonly coverage: Coverage;
  readonly simulatedMs: number;
  readonly events: number;
  readonly answered: number;
}

/** Longer than the ending may take. */
const endingUsMax = 180_000_000;
const disasterUsMax = 300_000_000;

/** The run ends as soon as one of the promises in `sought` is broken. */
export function simulateSites(options: SitesOptions, sought: readonly Promised[] = []): Promise<SitesResult> {
  return outsidePromises(() => {
    const takeBack = plantShared(options.bug);
    try {
      return runSites(options, sought);
    } finally {
      takeBack();
    }
  });
}

function runSites(options: SitesOptions, sought: readonly Promised[]): SitesResult {
  const world = new World({ a: clusterOptionsOf(options, "a"), b: clusterOptionsOf(options, "b") }, options);
  const { scheduler, trace, coverage } = world;
  const findings = new Findings(trace);
  const deps: ProgramDeps = { world, options, findings, chronicle: new Chronicle(world.origins, findings) };
  const programs = Array.from({ length: options.clients }, (_, at) => new Program(`c${at}`, deps));
  const watchers = Array.from({ length: options.watchers }, (_, at) => new CopyKeeper(`w${at}`, deps));
  const observers = [new Observer("a", deps), new Observer("b", deps)];
  const restores = new Restores(deps);
  const operator = new Operator(deps);
  // Often before the first write.
  if (options.faults.includes("snapshots")) operator.onPromoted = (site) => void restores.checkSnapshot(site);
  const users = new UserAdministrator({ ...deps, operator });
  const trouble = new LinkFaults(world, options);
  const isFound = (): boolean => sought.some((promise) => findings.has(promise));
  const act = (): void => {
    let operated: Promise<void> | undefined;
    scheduler.after(0, undefined, () => {
      operated = operator.run();
      for (const actor of [...programs, ...watchers, ...observers, trouble, restores, users])
        void actor.run();
    });
    world.until(isFound, options.durationMs * 1_000);
    world.until(() => !operator.isBusy || isFound(), disasterUsMax);
    if (isFound()) return;
    if (operator.isBusy) world.violated(new Error("the operator did not come to an end"));
    if (world.isOver()) return;
    trace.event("all faults have ended");
    for (const actor of [operator, ...programs, restores, users]) actor.stop();
    trouble.heal();
    for (const cluster of Object.values(world.clusters)) {
      cluster.comeBack();
      cluster.calm();
    }
    let hasEnded = false;
    scheduler.after(0, undefined, () => {
      void operated!
        .then(() => new SitesEnding({ ...deps, operator, restores }).run())
        .then(() => {
          hasEnded = true;
        });
    });
    world.until(() => hasEnded || isFound(), endingUsMax);
    for (const actor of [...watchers, ...observers]) actor.stop();
  };
  supervised(options.seed, (error) => world.violated(error), act);
  return {
    options,
    violation: world.violation,
    findings: findings.all,
    traceHash: trace.hash,
    lines: trace.last(options.verbose ? 100_000 : 120),
    coverage,
    simulatedMs: scheduler.nowUs / 1_000,
    events: scheduler.count,
    answered: programs.reduce((sum, program) => sum + program.answered, 0),
  };
}
