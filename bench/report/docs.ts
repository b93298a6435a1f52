/** Writes the figures of the wide table into the documents, between the marks that stand there. */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { repositoryRoot } from "../../test/support/processes/server-binary.js";
import { resultsDirectory, type Side, type WideResult, type WideRow } from "./results.js";
import { type Cell, formatFigure, markdownTable } from "./table.js";
import {
  byInterface,
  causeOf,
  conditionsOf,
  figureCells,
  figureOf,
  isJob,
  meanOf,
  sketchNote,
  worstFirst,
} from "./wide-table.js";

export const publishedResult = join(resultsDirectory, "wide.json");
const worstRowsCount = 3;

/** The document with the text between the marks of `name` replaced. Throws if the marks are missing. */
export function replaceSection(document: string, name: string, text: string, gap = "\n\n"): string {
  const begin = `<!-- bench:${name} -->`;
  const end = `<!-- /bench:${name} -->`;
  const from = document.indexOf(begin);
  const to = document.indexOf(end);
  if (from < 0 || to < from) throw new Error(`the document has no marks for ${name}`);
  return `${document.slice(0, from + begin.length)}${gap}${text}${gap}${document.slice(to)}`;
}

/** Beside the figures that are not in the mean, users ask for these jobs. */
const isHeadline = (row: WideRow): boolean =>
  !isJob(row) || row.requests !== undefined || row.id === "member-restart-large";

const cellsOf = (row: WideRow): readonly Cell[] => [row.title, ...figureCells(row), causeOf(row)];

function meanCells(title: string, rows: readonly WideRow[]): readonly Cell[] {
  return [`**${title}**`, "", "", `**${formatFigure(meanOf(rows))}**`, "", ""];
}

function headlineRows(rows: readonly WideRow[]): readonly (readonly Cell[])[] {
  const headlines = rows.filter(isHeadline);
  const [memory, others] = [
    headlines.filter((row) => row.unit === "MB"),
    headlines.filter((row) => row.unit !== "MB"),
  ];
  const ordered = [...others.filter((row) => !isJob(row)), ...others.filter(isJob), ...memory];
  return [meanCells(`All ${rows.filter(isJob).length} jobs: geometric mean`, rows), ...ordered.map(cellsOf)];
}

export function pageRows(rows: readonly WideRow[]): readonly (readonly Cell[])[] {
  return [
    ...headlineRows(rows),
    ...byInterface(rows).flatMap(([name, jobs]) => [
      meanCells(`${name}: mean of ${jobs.length} jobs, and the worst`, jobs),
      ...worstFirst(jobs).slice(0, worstRowsCount).map(cellsOf),
    ]),
  ];
}

function readmeTable(result: WideResult): string {
  const header = [
    sketchNote(result),
    `quorate ${result.versions.ours}`,
    `etcd ${result.versions.etcd}`,
    "ratio",
  ];
  return markdownTable([header, ...headlineRows(result.rows).map((cells) => cells.slice(0, header.length))]);
}

function emptyMemory({ rows }: WideResult, side: Side): string {
  return `${figureOf(rows.find(({ id }) => id === "resident-empty")!, side)?.toFixed(0)} MB`;
}

/** The text that each document must have, by its path. */
export async function currentDocs(): Promise<ReadonlyMap<string, string>> {
  const result = JSON.parse(await readFile(publishedResult, "utf8")) as WideResult;
  const header = ["", "quorate", "etcd", "ratio", "floor", "why it is slower"];
  const tables = `${conditionsOf(result)}\n\n${markdownTable([header, ...pageRows(result.rows)])}`;
  const speed = readmeTable(result);
  const memory = `${emptyMemory(result, "ours")}, where etcd takes ${emptyMemory(result, "etcd")}`;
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
