/** The figures of the wide table that are not times of jobs, and so not in its mean. The suites of the other table measure them. */
import type { Bench } from "../harness/measure.js";
import type { Launches } from "../harness/servers.js";
import { type Metric, metrics } from "../report/metrics.js";
import type { WideRow } from "../report/results.js";
import { rows } from "../suites/rows.js";
import { measureRows } from "../suites/suites.js";

interface Headline {
  /** The id of the row in ../suites/rows.ts. */
  readonly source: string;
  readonly runsMax: number;
  readonly figures: readonly Metric[];
}

/** Three runs of `commit-kubernetes` have 1,200 writes. With fewer than 1,000, a p99 would be that of less than ten slow ones. */
const headlines: readonly Headline[] = [
  { source: "commit-tls-3m", runsMax: 1, figures: ["p50"] },
  { source: "commit-kubernetes", runsMax: 3, figures: ["p50", "p99", "cpu"] },
  { source: "commit-20ms-follower", runsMax: 1, figures: ["p50"] },
  { source: "leaderless-sigkill", runsMax: 2, figures: ["leaderless"] },
  { source: "resident-empty", runsMax: 1, figures: ["resident"] },
];

const figureNames: Partial<Record<Metric, string>> = { p50: "p50", p99: "p99", cpu: "the members' CPU time" };

const rowOf = ({ source }: Headline) => rows.find(({ id }) => id === source)!;

function linesOf(headline: Headline) {
  return headline.figures.map((metric) => ({
    id: headline.figures.length === 1 ? headline.source : `${headline.source}-${metric}`,
    title: [rowOf(headline).title, figureNames[metric]].filter(Boolean).join(": "),
    metric,
  }));
}

export const headlineRows = headlines.flatMap(linesOf);

export async function measureHeadlines(
  bench: Bench,
  launches: Launches,
  finished: (row: WideRow) => void,
): Promise<void> {
  for (const headline of headlines) {
    const lines = linesOf(headline).filter(({ id }) => bench.options.only.test(id));
    if (lines.length === 0) continue;
    const options = { ...bench.options, runs: Math.min(bench.options.runs, headline.runsMax) };
    const report = (outcome: (metric: Metric) => Pick<WideRow, "samples" | "failure">): void => {
      for (const { id, title, metric } of lines)
        finished({ id, title, unit: metrics[metric].unit, ...outcome(metric) });
    };
    await measureRows({ ...bench, options }, launches, [rowOf(headline)], ({ samples }) =>
      report((metric) => ({
        samples: Object.fromEntries(
          Object.entries(samples).map(([side, figures]) => [side, figures[metric]]),
        ),
      })),
    ).catch((error: Error) => report(() => ({ samples: {}, failure: error.message })));
  }
}
