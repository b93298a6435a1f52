/**
 * Compares servers so that the host's noise hits them alike. All run at once, and take short turns: one gets the load while the others
 * rest. So a slow minute of the host changes no ratio.
 */
import { setTimeout as delay } from "node:timers/promises";
import { percentileOf } from "../../test/support/statistics.js";

export const turnMs = 500;
/** Heartbeats take a cluster up to a tenth of a core. A compiler, a collection or a flush takes a whole one. */
const restingCoresMax = 0.2;
const settleTurnsMax = 20;

export interface Contender {
  /** Gives the cluster its load for `turnMs`, and returns the latencies in milliseconds. */
  turn(): Promise<readonly number[]>;
  /** The CPU time of all members so far. */
  cpuSeconds(): number;
}

export interface TurnFigures {
  /** In percent of one core, while the load runs. */
  readonly cpu: number;
  readonly p50: number;
  readonly p99: number;
}

export function inRandomOrder<Item>(items: readonly Item[]): readonly Item[] {
  const left = [...items];
  return items.map(() => left.splice(Math.floor(Math.random() * left.length), 1)[0]!);
}

/**
 * Waits until all contenders have finished the work that their setup has left. The one that was set up last would pay for it in its turns.
 * False if one is still busy after ten seconds.
 */
export async function settle(
  contenders: readonly Pick<Contender, "cpuSeconds">[],
  wait: (ms: number) => Promise<void> = delay,
): Promise<boolean> {
  for (let turn = 0; turn < settleTurnsMax; turn++) {
    const before = contenders.map((contender) => contender.cpuSeconds());
    await wait(turnMs);
    const usedSeconds = contenders.map((contender, at) => contender.cpuSeconds() - before[at]!);
    if (Math.max(...usedSeconds) <= (restingCoresMax * turnMs) / 1_000) return true;
  }
  return false;
}

/**
 * Gives each contender one turn in each round, and returns their figures over all rounds. The order changes at random, so that no timer
 * of a server or of the host keeps hitting the same contender.
 */
export async function takeTurns(
  contenders: readonly Contender[],
  rounds: number,
): Promise<readonly TurnFigures[]> {
  const tallies = contenders.map((contender) => ({ contender, usedSeconds: 0, latencies: [] as number[] }));
  for (let round = 0; round < rounds; round++) {
    for (const tally of inRandomOrder(tallies)) {
      const before = tally.contender.cpuSeconds();
      const latencies = await tally.contender.turn();
      tally.usedSeconds += tally.contender.cpuSeconds() - before;
      tally.latencies.push(...latencies);
    }
  }
  return tallies.map(({ usedSeconds, latencies }) => ({
    // A server that needs longer to answer the same requests must not look cheaper, so the divisor is not the time that it took.
    cpu: (100 * usedSeconds * 1_000) / (rounds * turnMs),
    p50: percentileOf(latencies, 0.5),
    p99: percentileOf(latencies, 0.99),
  }));
}
