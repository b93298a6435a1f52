/** The figures of README.md. */
import { type Metric, metrics } from "./metrics.js";
import { hasEnoughWrites } from "./published.js";
import type { RowResult, Side, TableResult } from "./results.js";
import { figure, formatFigure } from "./table.js";

/** The lines of the table. One whose row was not measured is left out. */
const lines: readonly (readonly [id: string, title: string, ...shown: Metric[]])[] = [
  ["commit-cloud", "put, with a round trip of 2 ms and syncs of 1 ms: p50", "p50"],
  ["commit-20ms-follower", "put at a follower, with a round trip of 20 ms: p50", "p50"],
  ["commit-20ms-leader", "the same at the leader", "p50"],
  ["put-tls-3m-100c", "puts of 256 B, 100 clients", "throughput"],
  ["get-tls-3m-100c", "linearizable gets, 100 clients", "throughput"],
  [
    "kubernetes-500n-first",
    "Kubernetes with 500 nodes, first two minutes: CPU time; write p50; p99",
    "cpu",
    "p50",
    "p99",
  ],
  ["kubernetes-500n-steady", "the same in the steady state", "cpu", "p50", "p99"],
  ["kubernetes-500n-lists", "the same beside paged lists: time of a list; write p99", "duration", "p99"],
];

function cell(row: RowResult, side: Side, shown: readonly Metric[]): string {
  return shown
    .map((metric) => {
      const value = hasEnoughWrites(row, metric) ? figure(row, side, metric) : undefined;
      return `${formatFigure(value)} ${metrics[metric].unit}`;
    })
    .join("; ");
}

export function readmeSections(results: readonly TableResult[]): {
  readonly speed: string;
  readonly memory: string;
} {
  const rowOf = (id: string) => results.flatMap(({ rows }) => rows).find((row) => row.id === id);
  const versions = (side: Side): string =>
    [...new Set(results.map((result) => result.versions[side]))].sort().join(" and ");
  const table = [
    `| | quorate ${versions("ours")} | etcd ${versions("etcd")} |`,
    "|---|--:|--:|",
    ...lines.flatMap(([id, title, ...shown]) => {
      const row = rowOf(id);
      return row === undefined
        ? []
        : [`| ${title} | ${cell(row, "ours", shown)} | ${cell(row, "etcd", shown)} |`];
    }),
  ];
  const memory = (side: Side): string => {
    const row = rowOf("resident-empty");
    return `${formatFigure(Math.round((row && figure(row, side, "resident")) ?? Number.NaN))} MB`;
  };
  return { speed: table.join("\n"), memory: `${memory("ours")}, where etcd takes ${memory("etcd")}` };
}
