/** Formats results as tables. */

import { median } from "../../test/support/statistics.js";
import { type Metric, metrics, ratio, reaches, type Target } from "./metrics.js";
import type { Plot, RowResult, Side, TableResult } from "./results.js";

export type Cell = string;

/** Three significant digits below 100, whole numbers above, with a comma for thousands. */
export function formatFigure(value: number | undefined): string {
  if (value === undefined || Number.isNaN(value)) return "–";
  if (value >= 100) return Math.round(value).toLocaleString("en");
  return String(Number(value.toPrecision(3)));
}

export function figure(row: RowResult, side: Side, metric: Metric): number | undefined {
  const values = row.samples[side]?.[metric];
  return values === undefined || values.length === 0 ? undefined : median(values);
}

export function rowRatio(row: RowResult, metric: Metric): number | undefined {
  return ratio(figure(row, "ours", metric), figure(row, "etcd", metric));
}

/** The floor divided by etcd. Empty in a row without the floor. */
function floorCell(row: RowResult, metric: Metric): Cell {
  if (row.samples.floor === undefined) return "";
  return formatFigure(ratio(figure(row, "floor", metric), figure(row, "etcd", metric)));
}

/** The value that a target bounds. */
export function targetValue(row: RowResult, { metric, absolute }: Target): number | undefined {
  return absolute === true ? figure(row, "ours", metric) : rowRatio(row, metric);
}

export const metricNames: Readonly<Record<Metric, string>> = {
  throughput: "throughput",
  p50: "latency",
  p99: "p99",
  calls: "count",
  serverCpu: "server CPU",
  generatorCpu: "generator CPU",
  restart: "time",
  resident: "memory",
  duration: "time",
  peak: "peak memory",
  longest: "longest wait",
  longestGet: "longest wait of a get",
  longestKeepAlive: "longest wait of a keep-alive",
  perItem: "memory of one",
  written: "written for each byte",
  withToken: "rate with a token",
  leaderless: "time",
  cpu: "CPU time",
};

/**
 * The highest ratio of throughputs that this generator can show: a server without any cost would leave all `cores` to it.
 * Undefined for rows without a throughput target.
 */
export function ceiling(row: RowResult, cores: number): number | undefined {
  if (!row.targets.some(({ metric }) => metric === "throughput")) return undefined;
  const micros = figure(row, "ours", "generatorCpu");
  return ratio(micros === undefined ? undefined : (cores * 1e6) / micros, figure(row, "etcd", "throughput"));
}

/** The ratio with its target: "throughput 3.1 (≥ 2.5 ok)". */
export function verdict(row: RowResult, target: Target): string {
  const value = targetValue(row, target);
  const sign = metrics[target.metric].better === "more" ? "≥" : "≤";
  const wanted = `${sign} ${target.bound}`;
  if (value === undefined) return `${metricNames[target.metric]} – (${wanted})`;
  const word = reaches(target, value) ? "ok" : "MISSED";
  return `${metricNames[target.metric]} ${formatFigure(value)} (${wanted} ${word})`;
}

const loadHeader: readonly Cell[] = [
  ...["row", "ours /s", "etcd /s", "ratio", "p50 ms ours", "etcd", "p99 ms ours", "etcd"],
  ...["server CPU µs ours", "etcd", "ratio", "client CPU µs", "ceiling", "target"],
];
const singleHeader: readonly Cell[] = ["row", "ours", "etcd", "ratio", "floor", "ratio", "target"];

function loadCells(row: RowResult, cores: number): readonly Cell[] {
  const pair = (metric: Metric): readonly Cell[] => [
    formatFigure(figure(row, "ours", metric)),
    formatFigure(figure(row, "etcd", metric)),
  ];
  const share = (metric: Metric): Cell => formatFigure(rowRatio(row, metric));
  const targets = row.targets.map((target) => verdict(row, target)).join(", ");
  return [
    row.title,
    ...[...pair("throughput"), share("throughput"), ...pair("p50"), ...pair("p99")],
    ...[...pair("serverCpu"), share("serverCpu")],
    ...[formatFigure(figure(row, "ours", "generatorCpu")), formatFigure(ceiling(row, cores)), targets],
  ];
}

/** `isOnly`: the row has no other metric. */
function singleCells(row: RowResult, metric: Metric, isOnly: boolean): readonly Cell[] {
  const { unit } = metrics[metric];
  const value = (side: Side): Cell => `${formatFigure(figure(row, side, metric))} ${unit}`;
  const own = isOnly ? row.targets : row.targets.filter((target) => target.metric === metric);
  const targets = own.map((target) => verdict(row, target)).join(", ");
  const title = isOnly ? row.title : `${row.title} (${metricNames[metric]})`;
  const floor = [row.samples.floor === undefined ? "" : value("floor"), floorCell(row, metric)];
  return [title, value("ours"), value("etcd"), formatFigure(rowRatio(row, metric)), ...floor, targets];
}

function isLoad(row: RowResult): boolean {
  return row.samples.ours?.throughput !== undefined || row.samples.etcd?.throughput !== undefined;
}

/** The metrics of a row that is not under load. */
function metricsOf(row: RowResult): readonly Metric[] {
  const measured = Object.keys({ ...row.samples.ours, ...row.samples.etcd }) as Metric[];
  return measured.length > 0 ? measured : [row.targets[0]?.metric ?? "resident"];
}

function singleLines(row: RowResult): readonly (readonly Cell[])[] {
  if (row.leftOut !== undefined)
    return [[row.title, ...singleHeader.slice(2).map(() => ""), `left out: ${row.leftOut}`]];
  const found = metricsOf(row);
  return found.map((metric) => singleCells(row, metric, found.length === 1));
}

/** The cells of two tables with their headers: rows under load, and other rows with a line for each figure. */
export function tables(rows: readonly RowResult[], cores: number): readonly (readonly (readonly Cell[])[])[] {
  const loads = rows.filter(isLoad);
  const singles = rows.filter((row) => !isLoad(row));
  const found: (readonly (readonly Cell[])[])[] = [];
  if (loads.length > 0) found.push([loadHeader, ...loads.map((row) => loadCells(row, cores))]);
  if (singles.length > 0) {
    found.push([singleHeader, ...singles.flatMap(singleLines)]);
  }
  return found;
}

/** Aligns columns with spaces, figures to the right. */
export function plainTable(cells: readonly (readonly Cell[])[]): string {
  const widths = cells[0]!.map((_, at) => Math.max(...cells.map((line) => line[at]!.length)));
  const last = widths.length - 1;
  return cells
    .map((line) =>
      line
        .map((cell, at) => (at === 0 || at === last ? cell.padEnd(widths[at]!) : cell.padStart(widths[at]!)))
        .join("  ")
        .trimEnd(),
    )
    .join("\n");
}

/** A line for each x value, a column for each series. A series has no cell where it has no point. */
export function plotTable(plot: Plot): readonly (readonly Cell[])[] {
  const values = new Set(plot.series.flatMap(({ points }) => points.map(({ x }) => x)));
  const lines = [...values]
    .sort((left, right) => left - right)
    .map((x) => [
      x.toLocaleString("en"),
      ...plot.series.map(({ points }) => formatFigure(points.find((point) => point.x === x)?.y)),
    ]);
  return [[plot.xLabel, ...plot.series.map(({ name }) => name)], ...lines];
}

export function markdownTable(cells: readonly (readonly Cell[])[]): string {
  const lines = cells.map((line) => `| ${line.join(" | ")} |`);
  const last = cells[0]!.length - 1;
  const rule = `|${cells[0]!.map((_, at) => (at === 0 || at === last ? "---" : "--:")).join("|")}|`;
  return [lines[0], rule, ...lines.slice(1)].join("\n");
}

/** One line for each missed target, with the highest ratio that could be reached. */
export function missed(rows: readonly RowResult[], cores: number): readonly string[] {
  return rows.flatMap((row) =>
    row.targets
      .filter((target) => {
        const value = targetValue(row, target);
        return value !== undefined && !reaches(target, value);
      })
      .map((target) => {
        const line = `${row.title}: ${verdict(row, target)}`;
        const most = target.metric === "throughput" ? ceiling(row, cores) : undefined;
        return most === undefined ? line : `${line}, ceiling ${formatFigure(most)}`;
      }),
  );
}

export function machineLine(result: Pick<TableResult, "machine" | "startedAt" | "versions">): string {
  const { machine, versions } = result;
  const { sync } = machine;
  const both = Object.entries(versions).map(
    ([side, version]) => `${side === "ours" ? "quorate" : "etcd"} ${version}`,
  );
  return [
    `${[both.join(" beside "), result.startedAt].filter(Boolean).join(", ")}.`,
    `${machine.cores} cores of \`${machine.cpu}\`, ${machine.memoryGb} GB, Linux ${machine.kernel},`,
    `Node.js ${machine.node}, ${machine.go}; write + fdatasync of 4 KiB: ${formatFigure(sync.p50Micros)} µs`,
    `(p99 ${formatFigure(sync.p99Micros)}); load average before the run ${machine.loadBefore.toFixed(1)},`,
    `after it ${machine.loadAfter.toFixed(1)}.`,
  ].join(" ");
}
