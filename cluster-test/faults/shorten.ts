/**
 * Makes a failing plan shorter: it repeats parts of the plan, and keeps each part that fails too. The timing of the processes
 * differs from run to run, so a part gets several tries before it counts as harmless.
 */
import type { MixPlan, TimedFault } from "./plan.js";

export interface ShortenOptions {
  /** Where the plan failed, counted from 0. */
  readonly failedBout: number;
  readonly tries: number;
  /** True if the plan fails in the same way. */
  readonly fails: (plan: MixPlan) => Promise<boolean>;
  /** True when the time is over. The shortest plan so far is then the result. */
  readonly isOver: () => boolean;
}

/** Undefined if no part of the plan has failed again. */
export async function shorten(plan: MixPlan, options: ShortenOptions): Promise<MixPlan | undefined> {
  const { failedBout, tries, fails, isOver } = options;
  const failsAgain = async (part: MixPlan): Promise<boolean> => {
    for (let count = 0; count < tries && !isOver(); count++) if (await fails(part)) return true;
    return false;
  };
  let shortest: MixPlan | undefined;
  for (const bouts of endingAt(plan.bouts, failedBout)) {
    if (!(await failsAgain({ ...plan, bouts }))) continue;
    shortest = { ...plan, bouts };
    break;
  }
  if (shortest === undefined) return undefined;
  const { bouts } = shortest;
  const boutsLeft = await withoutNeedless(
    bouts,
    // Without bouts, nothing runs.
    async (left) => left.length > 0 && (await failsAgain({ ...plan, bouts: left })),
  );
  const placed = boutsLeft.flatMap((bout, at) => bout.map((timed): PlacedFault => ({ at, timed })));
  const regroup = (left: readonly PlacedFault[]): MixPlan => ({
    ...plan,
    bouts: boutsLeft.map((_, bout) => left.filter(({ at }) => at === bout).map(({ timed }) => timed)),
  });
  const faultsLeft = await withoutNeedless(placed, (left) => failsAgain(regroup(left)));
  const rightClocks = { ...regroup(faultsLeft), clockRates: plan.clockRates.map(() => 1) };
  return (await failsAgain(rightClocks)) ? rightClocks : regroup(faultsLeft);
}

interface PlacedFault {
  /** The number of its bout. */
  readonly at: number;
  readonly timed: TimedFault;
}

/** The failed bout with the one before it, then with more and more, and at last with all. */
function endingAt<Bout>(bouts: readonly Bout[], last: number): readonly (readonly Bout[])[] {
  const parts: (readonly Bout[])[] = [];
  for (let count = 2; ; count *= 4) {
    const first = Math.max(0, last + 1 - count);
    parts.push(bouts.slice(first, last + 1));
    if (first === 0) return parts;
  }
}

/** Leaves out halves, then quarters, and at last single items, as long as the rest still fails. */
async function withoutNeedless<Item>(
  items: readonly Item[],
  stillFails: (left: readonly Item[]) => Promise<boolean>,
): Promise<readonly Item[]> {
  let left = items;
  for (let size = Math.ceil(left.length / 2); size >= 1 && left.length > 0; size = Math.floor(size / 2)) {
    for (let first = 0; first < left.length;) {
      const rest = left.toSpliced(first, size);
      if (await stillFails(rest)) left = rest;
      else first += size;
    }
  }
  return left;
}
