/** Shows that `mix` finds bugs: runs it with one planted bug after the other, and says which checker found it, and when. */
import { join } from "node:path";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { makeTempDir } from "../../../test/support/temp-dir.js";
import { drawPlan } from "../../faults/plan.js";
import { MixFailure } from "../mix/failure.js";
import { runMix } from "../mix/mix.js";
import type { Scenario } from "../scenario.js";
import type { ServerBug } from "./bugs.js";
import { buildPlanted } from "./build.js";

interface Prey {
  /** The workloads that must find the bug. Others may find it too. */
  readonly checkers: readonly string[];
  /** The kinds of faults that bring about the moment in which it shows. Undefined: all. */
  readonly faults?: readonly string[];
  /** The bug is one of a standby. */
  readonly standby?: true;
}

/** For bugs that show while a leader does not know that it is deposed. */
const deposed = ["pause-leader"];

const preys: Readonly<Partial<Record<ServerBug, Prey>>> = {
  "transaction-applied-in-part": { checkers: ["bank", "appends"] },
  "condition-ignored": { checkers: ["registers"] },
  "revision-given-twice": { checkers: ["ids"] },
  "lease-id-given-twice": { checkers: ["ids"] },
  "sort-order-ignored": { checkers: ["locks", "elections"] },
  "lease-ends-early": { checkers: ["leases"] },
  "event-lost-at-seam": { checkers: ["seams"], faults: ["move-leader"] },
  "log-written-late": { checkers: ["members"] },
  "serve-unconfirmed-read": { checkers: ["reads"], faults: deposed },
  "decide-alone-among-others": { checkers: ["reads"], faults: deposed },
  // After a kill of one member alone, it lags and gets an image before a client can read there.
  "apply-twice": { checkers: ["copies"], faults: ["kill-all"] },
  "value-changed-on-one-member": { checkers: ["copies"], faults: ["move-leader"] },
  "value-changed-on-standby": { checkers: ["standby"], faults: ["move-leader"], standby: true },
  "skip-fsync": { checkers: ["members"], faults: ["power-loss-all"] },
  "watch-not-told-of-snapshot": { checkers: ["watches"], faults: ["cut"] },
  "previous-pair-of-wrong-revision": { checkers: ["watches"], faults: ["move-leader"] },
};

const boutMs = 15_000;
/** A run with few bouts is checked soon. */
const boutsPerRun = 2;
const lettersMax = 200;

export const plantedBugs: Scenario = {
  name: "planted-bugs",
  about: "members with known bugs: mix finds each one within --minutes, with the checker that is made for it",
  run: async ({ binary, minutes = 10, members = 3, seed = 1, bugs, log }) => {
    await using planted = await buildPlanted(binary);
    const found: Record<string, string> = {};
    const missed: string[] = [];
    for (const [bug, prey] of preysOf(bugs)) {
      const { checkers } = prey;
      const seconds = await hunt(await planted.server(bug), { ...prey, minutes, members, seed, log });
      const result = [...seconds].map(([checker, after]) => `${checker} after ${after} s`).join(", ");
      log(`${bug}: ${result || "not found"}`);
      found[bug] = result;
      const failed = checkers.filter((checker) => !seconds.has(checker));
      if (failed.length > 0) missed.push(`${bug} by ${failed.join(" and ")}`);
    }
    if (missed.length > 0) throw new Error(`not found within ${minutes} minutes: ${missed.join(", ")}`);
    return found;
  },
};

function preysOf(bugs: readonly string[] | undefined): readonly (readonly [ServerBug, Prey])[] {
  const known = Object.entries(preys) as [ServerBug, Prey][];
  const unknown = bugs?.find((bug) => !known.some(([name]) => name === bug));
  if (unknown !== undefined) throw new Error(`no bug ${unknown}; known are ${Object.keys(preys).join(", ")}`);
  return known.filter(([bug]) => bugs?.includes(bug) ?? true);
}

interface HuntOptions extends Prey {
  readonly minutes: number;
  readonly members: number;
  readonly seed: number;
  readonly log: (line: string) => void;
}

/** Ends when all `checkers` have found the bug. Returns after how many seconds each checker has found it. */
async function hunt(
  binary: ServerBinary,
  { checkers, faults, standby, minutes, members, seed, log }: HuntOptions,
): Promise<ReadonlyMap<string, number>> {
  const { path } = await makeTempDir("planted-bug");
  const startedMs = performance.now();
  const seconds = new Map<string, number>();
  const isOver = (): boolean =>
    performance.now() - startedMs > 60_000 * minutes || checkers.every((checker) => seconds.has(checker));
  for (let run = seed; !isOver(); run++) {
    const title = `seed ${run}`;
    const plan = drawPlan({ members, seed: run, bouts: boutsPerRun, boutMs, faults, standby });
    const reportPath = join(path, `${run}.html`);
    try {
      await runMix(binary, { plan, title, reportPath, log: () => {} });
    } catch (error) {
      if (!(error instanceof MixFailure)) {
        log(`  ${title}: the cluster did not start: ${cut(String(error))}`);
        continue;
      }
      const after = Math.round((performance.now() - startedMs) / 1_000);
      for (const checker of error.checkers) if (!seconds.has(checker)) seconds.set(checker, after);
      log(`  ${title}: ${cut(error.breaches[0]!.what)}, ${reportPath}`);
    }
  }
  return seconds;
}

function cut(text: string): string {
  return text.slice(0, lettersMax);
}
