/** What the clients of one row felt, and whether that meets its target. */
import type { Sample } from "../../workloads/timed-requests.js";
import type { Target } from "./rows.js";

/** A request that fails or takes longer is felt. */
export const feltMs = 50;

export interface Figures extends Required<Target> {
  /** `felt` before the fault. It is above zero only on a busy machine. */
  readonly feltBefore: number;
  /** Undefined if the client holds none. */
  readonly leasesLost: number | undefined;
}

export function summarize(samples: readonly Sample[]): Pick<Figures, "felt" | "failed" | "writeGapMs"> {
  const percent = (counts: (sample: Sample) => boolean): number =>
    Math.round((1_000 * samples.filter(counts).length) / samples.length) / 10;
  const [firstMs, lastMs] = [samples[0]!.startedMs, samples.at(-1)!.startedMs];
  const writesMs = samples
    .filter(({ request, failed, endedMs }) => request === "put" && !failed && endedMs < lastMs)
    .map(({ endedMs }) => endedMs);
  const timesMs = [firstMs, ...writesMs.sort((a, b) => a - b), lastMs];
  return {
    felt: percent(({ failed, startedMs, endedMs }) => failed || endedMs - startedMs > feltMs),
    failed: percent(({ failed }) => failed),
    writeGapMs: Math.round(timesMs.slice(1).reduce((most, ms, at) => Math.max(most, ms - timesMs[at]!), 0)),
  };
}

/** The figures that miss the target. What clients felt before the fault is not held against the server. */
export function missesOf(figures: Figures, target: Target): readonly string[] {
  const judged = { ...figures, felt: figures.felt - figures.feltBefore };
  const bounds = Object.entries({ ...target, leasesLost: 0 }) as [keyof Figures, number][];
  return bounds
    .filter(([name, bound]) => (judged[name] ?? 0) > bound)
    .map(([name, bound]) => `${name} ${figures[name]} > ${bound}`);
}

/** For example "33 / 25 %, 1100 ms, 2 leases lost". */
export function describeFigures(figures: Partial<Figures>): string {
  const { felt, failed, writeGapMs, elections, leasesLost, feltBefore } = figures;
  const parts = [
    felt !== undefined && `${felt} / ${failed} %`,
    feltBefore && `${feltBefore} % before`,
    writeGapMs !== undefined && `${writeGapMs} ms`,
    elections && `elections: ${elections}`,
    leasesLost && `leases lost: ${leasesLost}`,
  ];
  return parts.filter(Boolean).join(", ");
}
