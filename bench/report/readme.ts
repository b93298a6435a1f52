/** The figures of README.md. */
import { type Metric, metrics } from "./metrics.js";
import type { RowResult, Side, TableResult } from "./results.js";
import { figure, formatFigure, rowRatio } from "./table.js";

function rowOf(results: readonly TableResult[], id: string): RowResult | undefined {
  return results.flatMap(({ rows }) => rows).find((row) => row.id === id);
}

function cell(row: RowResult | undefined, side: Side, ...shown: readonly Metric[]): string {
  return shown
    .map((metric) => `${formatFigure(row && figure(row, side, metric))} ${metrics[metric].unit}`)
    .join("; ");
}

/** Two sentences. Nothing, unless all three rows were measured beside etcd. */
function commitCost(results: readonly TableResult[]): readonly string[] {
  const ratios = ["commit-tls-3m", "commit-tls-3m-first", "commit-kubernetes"].flatMap((id) => {
    const row = rowOf(results, id);
    return (["p50", "cpu"] as const).map((metric) => row && rowRatio(row, metric)?.toFixed(2));
  });
  if (ratios.includes(undefined)) return [];
  const [p50, cpu, firstP50, firstCpu, kubernetesP50, kubernetesCpu] = ratios;
  return [
    `At 50 puts a second, a commit has ${p50} times etcd's median latency and ${cpu} times its CPU time. The ratios are ${firstP50} and ${firstCpu} for the\n` +
      `first 400 writes after a start, and ${kubernetesP50} and ${kubernetesCpu} for writes like those of Kubernetes.`,
  ];
}

/** `aged` are the results of `--warm`. */
export function readmeSections(
  fresh: readonly TableResult[],
  aged: readonly TableResult[],
): { readonly speed: string; readonly memory: string } {
  const line = (title: string, row: RowResult | undefined, ...shown: readonly Metric[]): string =>
    `| ${title} | ${cell(row, "ours", ...shown)} | ${cell(row, "etcd", ...shown)} |`;
  const versions = (side: Side): string =>
    [...new Set([...fresh, ...aged].map((result) => result.versions[side]))].sort().join(" and ");
  const steady = ["cpu", "p50", "p99"] as const;
  const table = [
    `| | quorate ${versions("ours")} | etcd ${versions("etcd")} |`,
    "|---|--:|--:|",
    line("puts of 256 B, 100 clients", rowOf(fresh, "put-tls-3m-100c"), "throughput"),
    line("linearizable gets, 100 clients", rowOf(fresh, "get-tls-3m-100c"), "throughput"),
    line(
      "Kubernetes with 500 nodes, first two minutes: CPU time; write p50; p99",
      rowOf(fresh, "kubernetes-500n"),
      ...steady,
    ),
    line("the same after ten minutes", rowOf(aged, "kubernetes-500n"), ...steady),
  ];
  const memory = (side: Side): string => {
    const row = rowOf(fresh, "resident-empty");
    return `${formatFigure(Math.round((row && figure(row, side, "resident")) ?? Number.NaN))} MB`;
  };
  return {
    speed: [...commitCost(fresh), table.join("\n")].join("\n\n"),
    memory: `${memory("ours")}, where etcd takes ${memory("etcd")}`,
  };
}
