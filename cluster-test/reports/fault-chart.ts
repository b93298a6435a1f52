/** Draws faults on a time line, with the throughput and the latency of the clients under it, as SVG. */

import type { FaultSpan } from "../faults/nemesis.js";
import type { CheckedWorkload } from "../workloads/chapters.js";
import { escapeText } from "./plain-text.js";

export interface RunTimes {
  readonly startedMs: number;
  readonly endedMs: number;
  readonly faults: readonly FaultSpan[];
  readonly workloads: readonly Pick<CheckedWorkload, "timeline">[];
}

/** A moment at which something broke. */
export interface Mark {
  readonly atMs: number;
  readonly label: string;
  /** Of the element that describes it. */
  readonly id: string | undefined;
}

export interface ChartPart {
  readonly fromMs: number;
  readonly toMs: number;
  /** Without the names of the faults beside it. */
  readonly widthPixels: number;
  /** For long times: one row for each kind of fault, and no details. */
  readonly byKind: boolean;
  readonly marks: readonly Mark[];
}

type Place = (ms: number) => number;

interface Row {
  readonly label: string;
  readonly faults: readonly FaultSpan[];
}

const rowPixels = 18;
const chartPixels = 60;
const letterPixels = 6.5;
/** For the names of the kinds on the left, and for the last fault's text on the right. */
const marginPixels = 120;
/** Distances between the times under the chart, in seconds. */
const steps = [1, 2, 5, 10, 30, 60, 300, 600, 3_600];
const stepPixelsMin = 70;

export function drawFaults(run: RunTimes, part: ChartPart): string {
  const { fromMs, toMs, widthPixels, byKind, marks } = part;
  const left = byKind ? marginPixels : 0;
  const x: Place = (ms) => {
    const inside = Math.min(toMs, Math.max(fromMs, ms));
    return Math.round(10 * (left + ((inside - fromMs) / (toMs - fromMs)) * widthPixels)) / 10;
  };
  const faults = run.faults.filter(({ startedMs, endedMs }) => startedMs < toMs && endedMs > fromMs);
  const rows = byKind ? rowsByKind(faults) : rowsWithText(faults, x);
  const top = marks.length > 0 ? rowPixels : 0;
  const below = top + rows.length * rowPixels + 20;
  const height = below + 2 * chartPixels + 50;
  const { answers, slowestMs } = perSecond(run, part);
  const chart = (values: readonly number[], y: number, colour: string, what: string): string => {
    const highest = Math.max(1, ...values);
    const firstSecond = Math.floor(fromMs / 1_000);
    const points = values.map(
      (value, at) =>
        `${x(1_000 * (firstSecond + at))},${(y + chartPixels * (1 - value / highest)).toFixed(1)}`,
    );
    return `<polyline points="${points.join(" ")}" fill="none" stroke="${colour}"/>
<text x="2" y="${y - 3}">${what}, at most ${Math.round(highest)}</text>`;
  };
  return `<svg width="${left + widthPixels + marginPixels}" height="${height}">
${times(run, part, { x, y: height - 4 })}${drawMarks(marks, x, height - 15)}
${rows.map((row, at) => drawRow(run, row, { x, y: top + at * rowPixels })).join("\n")}
${chart(answers, below, "#171", "answers per second")}
${chart(slowestMs, below + chartPixels + 20, "#a50", "slowest answer in ms")}
</svg>`;
}

/** A label that has no room beside the one before it is added to that one. */
function drawMarks(marks: readonly Mark[], x: Place, height: number): string {
  const labels: { readonly at: number; text: string }[] = [];
  const lines = marks
    .toSorted((one, other) => one.atMs - other.atMs)
    .map(({ atMs, label, id }) => {
      const at = x(atMs);
      const last = labels.at(-1);
      if (last !== undefined && last.at + letterPixels * (last.text.length + 2) > at)
        last.text += `, ${label}`;
      else labels.push({ at, text: label });
      const line = `<line x1="${at}" x2="${at}" y1="0" y2="${height}" class="broken"/>`;
      return id === undefined ? line : `<a href="#${id}">${line}</a>`;
    });
  const texts = labels.map(
    ({ at, text }) => `<text x="${at}" y="12" class="mark">${escapeText(text)}</text>`,
  );
  return [...lines, ...texts].join("\n");
}

function drawRow(
  run: RunTimes,
  { label, faults }: Row,
  { x, y }: { readonly x: Place; readonly y: number },
): string {
  const bars = faults.map(({ what, startedMs, endedMs }) => {
    const begin = x(startedMs);
    const width = Math.max(2, x(endedMs) - begin).toFixed(1);
    const time = `${seconds(run, startedMs)} to ${seconds(run, Math.min(endedMs, run.endedMs))} s`;
    const text = label === "" ? `<text x="${begin + 2}" y="${y + 13}">${escapeText(what)}</text>` : "";
    return `<g><title>${escapeText(what)}, ${time}</title><rect x="${begin}" y="${y + 2}" width="${width}" height="${rowPixels - 4}" class="fault"/>${text}</g>`;
  });
  return `<text x="2" y="${y + 13}">${escapeText(label)}</text>${bars.join("\n")}`;
}

/** Since the start of the run. */
export function seconds(run: Pick<RunTimes, "startedMs">, ms: number): string {
  return ((ms - run.startedMs) / 1_000).toFixed(3);
}

function rowsByKind(faults: readonly FaultSpan[]): readonly Row[] {
  const kinds = Map.groupBy(faults, ({ what }) => what.split(" ")[0]!);
  return [...kinds]
    .map(([label, ofKind]) => ({ label, faults: ofKind }))
    .sort((one, other) => (one.label < other.label ? -1 : 1));
}

/** Puts each fault into the first row in which it has room, with its text. */
function rowsWithText(faults: readonly FaultSpan[], x: Place): readonly Row[] {
  const rows: { readonly faults: FaultSpan[]; free: number }[] = [];
  for (const fault of faults.toSorted((one, other) => one.startedMs - other.startedMs)) {
    const begin = x(fault.startedMs);
    let row = rows.find(({ free }) => free <= begin);
    if (row === undefined) {
      row = { faults: [], free: 0 };
      rows.push(row);
    }
    row.faults.push(fault);
    row.free = Math.max(x(fault.endedMs), begin + letterPixels * fault.what.length);
  }
  return rows.map((row) => ({ label: "", faults: row.faults }));
}

function perSecond(
  { workloads }: RunTimes,
  { fromMs, toMs }: ChartPart,
): { readonly answers: readonly number[]; readonly slowestMs: readonly number[] } {
  const first = Math.floor(fromMs / 1_000);
  const found = Array.from({ length: Math.ceil(toMs / 1_000) - first }, (_, at) =>
    workloads.map(({ timeline }) => timeline.at(first + at)),
  );
  return {
    answers: found.map((second) => second.reduce((sum, { answers }) => sum + answers, 0)),
    slowestMs: found.map((second) => Math.max(0, ...second.map(({ slowestMs }) => slowestMs))),
  };
}

function times(
  run: RunTimes,
  { fromMs, toMs, widthPixels }: ChartPart,
  { x, y }: { readonly x: Place; readonly y: number },
): string {
  const pixelsPerSecond = (1_000 * widthPixels) / (toMs - fromMs);
  const step = steps.find((one) => one * pixelsPerSecond >= stepPixelsMin) ?? steps.at(-1)!;
  const first = Math.ceil((fromMs - run.startedMs) / 1_000 / step);
  const last = Math.floor((toMs - run.startedMs) / 1_000 / step);
  return Array.from({ length: last - first + 1 }, (_, at) => {
    const second = (first + at) * step;
    return `<text x="${x(run.startedMs + 1_000 * second)}" y="${y}">${second} s</text>`;
  }).join("");
}
