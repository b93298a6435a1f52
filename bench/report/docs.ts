/** Writes the published figures of bench/results into docs/reference/performance.md, between the marks that stand there. */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { repositoryRoot } from "../../test/support/processes/server-binary.js";
import { rows } from "../suites/rows.js";
import { type Metric, metrics } from "./metrics.js";
import { type PublishedFigure, published } from "./published.js";
import { type RowResult, readResult, resultsDirectory, type TableResult } from "./results.js";
import { type Cell, figure, formatFigure, machineLine, markdownTable, rowRatio } from "./table.js";

const documentPath = join(repositoryRoot, "docs/reference/performance.md");
const missingText = "No figures are kept yet.";

/** The document with the text between the marks of `name` replaced. Throws if the marks are missing. */
export function replaceSection(document: string, name: string, text: string): string {
  const begin = `<!-- bench:${name} -->`;
  const end = `<!-- /bench:${name} -->`;
  const from = document.indexOf(begin);
  const to = document.indexOf(end);
  if (from < 0 || to < from) throw new Error(`the document has no marks for ${name}`);
  return `${document.slice(0, from + begin.length)}\n\n${text}\n\n${document.slice(to)}`;
}

/** Metrics of which a row has several. */
const titled: ReadonlyMap<Metric, string> = new Map([
  ["serverCpu", "CPU time per request"],
  ["cpu", "CPU time"],
  ["p50", "p50"],
  ["p99", "p99"],
]);

function cellsOf(row: RowResult, { id, metric, limit }: PublishedFigure): readonly Cell[] {
  const title = rows.find((one) => one.id === id)?.title ?? row.title;
  const { unit } = metrics[metric];
  const cell = (value: number | undefined): Cell => `${formatFigure(value)} ${unit}`;
  return [
    titled.has(metric) ? `${title} (${titled.get(metric)})` : title,
    ...[cell(figure(row, "ours", metric)), cell(figure(row, "etcd", metric))],
    ...[formatFigure(rowRatio(row, metric)), limit],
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
    markdownTable([["", "quorate", "etcd", "ratio", "limited by"], ...lines]),
  ].join("\n\n");
}

async function keptText(name: string): Promise<string> {
  const result = await readResult(join(resultsDirectory, name));
  return result?.kind === "table" ? tableText(result) : missingText;
}

export async function writeDocs(): Promise<void> {
  const document = await readFile(documentPath, "utf8");
  const parts = [await keptText("table.json"), "### After ten minutes", await keptText("warm.json")];
  await writeFile(documentPath, replaceSection(document, "table", parts.join("\n\n")));
}
