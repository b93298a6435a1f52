/** One run with two sites, from one seed: two clusters, their link, programs that use both, and an operator. */

import { runChanged } from "../runner/run.js";
import type { Outcome } from "../runner/simulator.js";
import { Chronicle } from "./chronicle.js";
import { Program, type ProgramDeps } from "./clients.js";
import { SitesEnding } from "./ending.js";
import { Findings } from "./findings.js";
import { LinkFaults } from "./link-faults.js";
import { Observer } from "./observer.js";
import { Operator } from "./operator.js";
import { clusterOptionsOf, type SitesOptions } from "./options.js";
import { plantShared } from "./planted-bugs.js";
import { Restores } from "./restores.js";
import { UserAdministrator } from "./users.js";
import { CopyKeeper } from "./watchers.js";
import { World } from "./world.js";

/** Longer than the ending may take. */
const endingUsMax = 180_000_000;
const disasterUsMax = 300_000_000;

export function simulateSites(options: SitesOptions): Promise<Outcome> {
  return runChanged(
    () => [plantShared(options.bug)],
    () => runSites(options),
  );
}

function runSites(options: SitesOptions): Outcome {
  const world = new World({ a: clusterOptionsOf(options, "a"), b: clusterOptionsOf(options, "b") }, options);
  const { scheduler, trace } = world;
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
  const isFound = (): boolean => options.sought.some((promise) => findings.has(promise));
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
  world.supervise(act);
  const outcome = world.outcome({ requests: programs.reduce((sum, program) => sum + program.answered, 0) });
  const broken = findings.all.filter(({ check }) => options.checks.includes(check));
  return {
    ...outcome,
    violations: [...broken.map(({ check, message }) => ({ check, message })), ...outcome.violations],
    lines: options.verbose || broken[0] === undefined ? outcome.lines : broken[0].lines,
  };
}
