/** Writes the main figures of bench/results/table.json into docs/reference/performance.md, between the marks that stand there. */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { repositoryRoot } from "../test/support/server-binary.js";
import { type RowResult, readResult, resultsDirectory, type TableResult } from "./results.js";
import { rows } from "./rows.js";
import { type Metric, metrics, reaches } from "./statistics.js";
import {
  type Cell,
  figure,
  formatFigure,
  machineLine,
  markdownTable,
  metricNames,
  rowRatio,
  targetValue,
} from "./table.js";

const documentPath = join(repositoryRoot, "docs/reference/performance.md");
const missingText = "No figures are kept yet.";

/** What keeps a figure from being better. The document explains each word. */
type Limit =
  | "cache"
  | "client"
  | "cores"
  | "disk"
  | "distance"
  | "election"
  | "handshake"
  | "heartbeats"
  | "loading"
  | "Node.js"
  | "objects"
  | "thread"
  | "wake-ups";

export interface PublishedFigure {
  /** Of the row (rows.ts). */
  readonly id: string;
  readonly metric: Metric;
  readonly limit: Limit;
}

/** The figures of the document, in its order. bench/results/table.json has all rows with all metrics. */
export const published: readonly PublishedFigure[] = [
  { id: "put-1m-1c", metric: "p50", limit: "disk" },
  { id: "put-1m-100c", metric: "throughput", limit: "thread" },
  { id: "put-1m-1000c", metric: "throughput", limit: "thread" },
  { id: "compare-and-put-1m-100c", metric: "throughput", limit: "thread" },
  { id: "get-1m-100c", metric: "throughput", limit: "client" },
  { id: "get-1m-1000c", metric: "throughput", limit: "client" },
  ...(["1kb", "4kb", "10kb", "100kb", "1.4mb"] as const).flatMap((size) =>
    (["throughput", "serverCpu"] as const).map(
      (metric) => ({ id: `put-${size}`, metric, limit: size === "1kb" ? "thread" : "disk" }) as const,
    ),
  ),
  { id: "put-4kb-16c", metric: "throughput", limit: "disk" },
  { id: "put-100kb-16c", metric: "throughput", limit: "disk" },
  { id: "get-4kb", metric: "throughput", limit: "client" },
  { id: "get-100kb", metric: "throughput", limit: "client" },
  { id: "list-4kb", metric: "throughput", limit: "thread" },
  { id: "list-100kb", metric: "throughput", limit: "thread" },
  { id: "put-token", metric: "withToken", limit: "thread" },
  { id: "get-token", metric: "withToken", limit: "client" },
  { id: "put-mutual-tls-100c", metric: "throughput", limit: "thread" },
  { id: "get-mutual-tls-100c", metric: "throughput", limit: "thread" },
  { id: "connect-mutual-tls", metric: "p50", limit: "handshake" },
  { id: "put-3m-100c", metric: "throughput", limit: "cores" },
  { id: "get-3m-100c", metric: "throughput", limit: "cores" },
  { id: "put-ordinary-1m-new", metric: "p50", limit: "wake-ups" },
  { id: "put-ordinary-1m-warm", metric: "p50", limit: "wake-ups" },
  ...(["new", "warm", "busy"] as const).flatMap((state) =>
    (["put", "get"] as const).flatMap((workload) =>
      (["p50", "p99"] as const).map(
        (metric) => ({ id: `${workload}-ordinary-3m-${state}`, metric, limit: "wake-ups" }) as const,
      ),
    ),
  ),
  { id: "put-distant-1c", metric: "p50", limit: "distance" },
  { id: "put-distant-half", metric: "p50", limit: "distance" },
  { id: "put-distant-half", metric: "p99", limit: "distance" },
  { id: "leaderless-sigterm", metric: "leaderless", limit: "election" },
  { id: "leaderless-sigkill", metric: "leaderless", limit: "election" },
  { id: "rest-3m", metric: "atRest", limit: "heartbeats" },
  { id: "kubernetes", metric: "throughput", limit: "thread" },
  { id: "kubernetes-300", metric: "serverCpu", limit: "wake-ups" },
  { id: "get-beside-lists", metric: "p99", limit: "thread" },
  { id: "watch-10x100", metric: "throughput", limit: "client" },
  { id: "watch-latency-500", metric: "p50", limit: "disk" },
  { id: "watch-latency-500", metric: "p99", limit: "disk" },
  { id: "keep-alive-1000c", metric: "throughput", limit: "client" },
  { id: "page-200k", metric: "throughput", limit: "client" },
  { id: "walk-200k", metric: "throughput", limit: "thread" },
  { id: "full-200k", metric: "throughput", limit: "thread" },
  { id: "restart-200k", metric: "restart", limit: "loading" },
  { id: "restart-1m", metric: "restart", limit: "loading" },
  { id: "resident-200k-filled", metric: "resident", limit: "Node.js" },
  { id: "resident-200k-read", metric: "resident", limit: "cache" },
  { id: "resident-1m-filled", metric: "resident", limit: "Node.js" },
  { id: "snapshot-save-1m", metric: "duration", limit: "thread" },
  { id: "snapshot-save-1m", metric: "peak", limit: "Node.js" },
  { id: "snapshot-restore-1m", metric: "duration", limit: "thread" },
  { id: "snapshot-restore-1m", metric: "peak", limit: "Node.js" },
  { id: "defrag-1m", metric: "longest", limit: "disk" },
  { id: "memory-watch-100k", metric: "perItem", limit: "objects" },
  { id: "memory-lease-key-100k", metric: "perItem", limit: "objects" },
];

/** The document with the text between the marks of `name` replaced. Throws if the marks are missing. */
export function replaceSection(document: string, name: string, text: string): string {
  const begin = `<!-- bench:${name} -->`;
  const end = `<!-- /bench:${name} -->`;
  const from = document.indexOf(begin);
  const to = document.indexOf(end);
  if (from < 0 || to < from) throw new Error(`the document has no marks for ${name}`);
  return `${document.slice(0, from + begin.length)}\n\n${text}\n\n${document.slice(to)}`;
}

function targetCell(row: RowResult, metric: Metric): Cell {
  const target = row.targets.find((one) => one.metric === metric);
  if (target === undefined) return "";
  const value = targetValue(row, target);
  const wanted = `${metrics[metric].better === "more" ? "≥" : "≤"} ${target.bound}`;
  return value === undefined || reaches(target, value) ? wanted : `${wanted}, missed`;
}

/** Metrics of which a row has several. */
const titled: ReadonlyMap<Metric, string> = new Map([
  ["serverCpu", "processor time"],
  ["p50", "p50"],
  ["p99", "p99"],
  ...(["duration", "peak", "longest"] as const).map((metric) => [metric, metricNames[metric]] as const),
]);

function cellsOf(row: RowResult, { id, metric, limit }: PublishedFigure): readonly Cell[] {
  const title = rows.find((one) => one.id === id)?.title ?? row.title;
  const { unit } = metrics[metric];
  const cell = (value: number | undefined): Cell => `${formatFigure(value)} ${unit}`;
  return [
    titled.has(metric) ? `${title} (${titled.get(metric)})` : title,
    ...[cell(figure(row, "ours", metric)), cell(figure(row, "etcd", metric))],
    ...[formatFigure(rowRatio(row, metric)), targetCell(row, metric), limit],
  ];
}

/** The conditions of the run and its published figures. A row that the run did not measure is left out. */
export function tableText(result: TableResult): string {
  const noise = result.quick ? " Short runs (`--quick`): a sketch only." : "";
  const lines = published.flatMap((one) => {
    const row = result.rows.find(({ id }) => id === one.id);
    return row === undefined ? [] : [cellsOf(row, one)];
  });
  return [
    `${machineLine(result)} Medians of ${result.runs} interleaved run${result.runs === 1 ? "" : "s"}.${noise}`,
    markdownTable([["", "quorate", "etcd", "ratio", "target", "limit"], ...lines]),
  ].join("\n\n");
}

export async function writeDocs(): Promise<void> {
  const document = await readFile(documentPath, "utf8");
  const result = await readResult(join(resultsDirectory, "table.json"));
  const text = result?.kind === "table" ? tableText(result) : missingText;
  await writeFile(documentPath, replaceSection(document, "table", text));
}
