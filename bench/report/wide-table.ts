/** The ratios, the order and the mean of the wide table, and its text. */
import { geometricMean, median } from "../../test/support/statistics.js";
import { causes } from "./causes.js";
import { ratio } from "./metrics.js";
import type { Side, WideResult, WideRow } from "./results.js";
import { type Cell, formatFigure, machineLine, plainTable } from "./table.js";

export function figureOf({ samples, failure }: WideRow, side: Side): number | undefined {
  return failure === undefined && samples[side] !== undefined ? median(samples[side]) : undefined;
}

function ratioOf(row: WideRow, side: Side = "ours"): number | undefined {
  return ratio(figureOf(row, side), figureOf(row, "etcd"));
}

/** Failed rows come first. */
export function worstFirst(rows: readonly WideRow[]): readonly WideRow[] {
  const badness = (row: WideRow): number => ratioOf(row) ?? Number.MAX_VALUE;
  return rows.toSorted((left, right) => badness(right) - badness(left));
}

export const isJob = (row: WideRow): boolean => row.through !== undefined;

/** The geometric mean of the jobs' ratios. Undefined if one has failed, because the mean of the others would flatter. */
export function meanOf(rows: readonly WideRow[]): number | undefined {
  const ratios = rows.filter(isJob).map((row) => ratioOf(row));
  return ratios.length > 0 && ratios.every((one) => one !== undefined) ? geometricMean(ratios) : undefined;
}

export function byInterface(rows: readonly WideRow[]): readonly (readonly [string, readonly WideRow[]])[] {
  return [...Map.groupBy(rows.filter(isJob), (row) => row.through!)];
}

function figureCell(row: WideRow, side: Side): Cell {
  const value = figureOf(row, side);
  const rate = row.requests && value && ` (${formatFigure((1_000 * row.requests) / value)} /s)`;
  return `${formatFigure(value)} ${row.unit}${rate || ""}`;
}

/** The cells from our figure to the floor's ratio. */
export function figureCells(row: WideRow): readonly Cell[] {
  const floor = row.samples.floor === undefined ? "" : formatFigure(ratioOf(row, "floor"));
  return [figureCell(row, "ours"), figureCell(row, "etcd"), formatFigure(ratioOf(row)), floor];
}

/** Empty unless the row has failed or is slower than in etcd. */
export function causeOf(row: WideRow): string {
  if (row.failure !== undefined) return `FAILED at ${row.failure.replaceAll("\n", " ")}`;
  if (!(ratioOf(row)! > 1)) return "";
  return (
    causes[row.id] ??
    (ratioOf(row, "floor")! > 1 ? "A bare Node.js program is slower than etcd too." : "Not explained.")
  );
}

export function progressLine(row: WideRow): string {
  return [row.id, ...figureCells(row), row.failure ?? ""].join("  ").trimEnd();
}

export const sketchNote = ({ quick }: WideResult): string =>
  quick ? "Short runs (`--quick`): a sketch only." : "";

export function conditionsOf(result: WideResult): string {
  return `${machineLine(result)} Seed ${result.seed}. ${sketchNote(result)}`.trimEnd();
}

export function wideText(result: WideResult): string {
  const { rows } = result;
  const table = (chosen: readonly WideRow[]): string =>
    plainTable([
      ["row", "ours", "etcd", "ratio", "floor", "job, and the cause of a ratio above 1"],
      ...worstFirst(chosen).map((row) => [row.id, ...figureCells(row), `${row.title}. ${causeOf(row)}`]),
    ]);
  const [jobs, others] = [rows.filter(isJob), rows.filter((row) => !isJob(row))];
  const meanLine = ([name, chosen]: readonly [string, readonly WideRow[]]): string =>
    `geometric mean, ${name} (${chosen.length} rows): ${formatFigure(meanOf(chosen))}`;
  return [
    conditionsOf(result),
    ...(others.length > 0 ? [`Not in the mean:\n${table(others)}`] : []),
    ...(jobs.length > 0
      ? [table(jobs), [...byInterface(rows), ["all jobs", jobs] as const].map(meanLine).join("\n")]
      : []),
  ].join("\n\n");
}
