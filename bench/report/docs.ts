/** Writes the published figures of bench/results into the documents, between the marks that stand there. */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { repositoryRoot } from "../../test/support/processes/server-binary.js";
import { rows } from "../suites/rows.js";
import { type Metric, metrics } from "./metrics.js";
import { hasEnoughWrites, type PublishedFigure, published, writesOf } from "./published.js";
import { readmeSections } from "./readme.js";
import { type RowResult, readResult, resultsDirectory, type TableResult } from "./results.js";
import { type Cell, figure, floorCell, formatFigure, machineLine, markdownTable, rowRatio } from "./table.js";

/** The document with the text between the marks of `name` replaced. Throws if the marks are missing. */
export function replaceSection(document: string, name: string, text: string, gap = "\n\n"): string {
  const begin = `<!-- bench:${name} -->`;
  const end = `<!-- /bench:${name} -->`;
  const from = document.indexOf(begin);
  const to = document.indexOf(end);
  if (from < 0 || to < from) throw new Error(`the document has no marks for ${name}`);
  return `${document.slice(0, from + begin.length)}${gap}${text}${gap}${document.slice(to)}`;
}

/** Metrics of which a row has several. */
const titled: ReadonlyMap<Metric, string> = new Map([
  ["serverCpu", "CPU time per request"],
  ["cpu", "CPU time"],
  ["p50", "p50"],
  ["p99", "p99"],
  ["duration", "time of a list"],
]);

const stateNames = { cold: "first two minutes", burst: "after a burst" } as const;

/** A row that is measured in turns gets the name of its state. */
function titleOf({ id, title }: RowResult): string {
  const row = rows.find((one) => one.id === id);
  if (row?.kind !== "steady" || typeof row.state !== "string") return row?.title ?? title;
  return `${row.title}, ${stateNames[row.state]}`;
}

function cellsOf(row: RowResult, { metric, limit }: PublishedFigure): readonly Cell[] {
  const count = metric === "p99" ? ` of ${formatFigure(writesOf(row))} writes` : "";
  const name = titled.has(metric) ? `${titleOf(row)} (${titled.get(metric)}${count})` : titleOf(row);
  const leftOut = row.leftOut ?? (hasEnoughWrites(row, metric) ? undefined : "too few writes");
  if (leftOut !== undefined) return [name, "", "", "", "", `left out: ${leftOut}`];
  const { unit } = metrics[metric];
  const cell = (value: number | undefined): Cell => `${formatFigure(value)} ${unit}`;
  return [
    name,
    ...[cell(figure(row, "ours", metric)), cell(figure(row, "etcd", metric))],
    ...[formatFigure(rowRatio(row, metric)), floorCell(row, metric), limit],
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
    `${machineLine(result)} Load generator: ${result.client}. ${result.runs} run${result.runs === 1 ? "" : "s"} of each row.${noise}`,
    markdownTable([["", "quorate", "etcd", "ratio", "floor", "limited by"], ...lines]),
  ].join("\n\n");
}

/** Each row stays only in the newest result that has it. A result without rows is dropped. */
export function newestRows(results: readonly TableResult[]): readonly TableResult[] {
  const isOutdated = ({ startedAt }: TableResult, { id }: RowResult): boolean =>
    results.some((other) => other.startedAt > startedAt && other.rows.some((row) => row.id === id));
  return results
    .map((result) => ({ ...result, rows: result.rows.filter((row) => !isOutdated(result, row)) }))
    .filter((result) => result.rows.length > 0);
}

async function kept(...names: readonly string[]): Promise<readonly TableResult[]> {
  const results = await Promise.all(names.map((name) => readResult(join(resultsDirectory, name))));
  return newestRows(results.filter((result) => result?.kind === "table"));
}

/** The text that each document must have, by its path. */
export async function currentDocs(): Promise<ReadonlyMap<string, string>> {
  const results = await kept("warm.json", "moderate.json", "table.json");
  const tables = results.map(tableText).join("\n\n");
  const { speed, memory } = readmeSections(results);
  const reference = join(repositoryRoot, "docs/reference/performance.md");
  const readme = join(repositoryRoot, "README.md");
  return new Map([
    [reference, replaceSection(await readFile(reference, "utf8"), "table", tables)],
    [
      readme,
      replaceSection(replaceSection(await readFile(readme, "utf8"), "speed", speed), "memory", memory, ""),
    ],
  ]);
}

export async function writeDocs(): Promise<void> {
  for (const [path, text] of await currentDocs()) await writeFile(path, text);
}
