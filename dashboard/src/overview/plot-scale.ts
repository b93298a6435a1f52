/** The axes and lines of a chart, as numbers and texts. */

export interface Point {
  readonly atMs: number;
  /** Undefined: nothing was measured then, and the line has a gap. */
  readonly value: number | undefined;
}

/** Samples come every 10 seconds. After a longer pause the line begins again. */
const gapMs = 25_000;

/** How many of one unit are the next larger one: 60 for times, otherwise 1,000. */
export type Unit = 60 | 1_000;

/** Round values from 0 up to `highest` or just above it. */
export function ticksUpTo(highest: number, unit: Unit): readonly number[] {
  const stepsMax = 4;
  const scale = unit ** Math.floor(Math.log(highest) / Math.log(unit));
  const rough = highest / scale / stepsMax;
  const digit = 10 ** Math.floor(Math.log10(rough));
  const step = scale * digit * [1, 2, 2.5, 5, 10].find((round) => round * digit * (1 + 1e-9) >= rough)!;
  const count = Math.ceil(highest / step - 1e-9);
  return Array.from({ length: count + 1 }, (_, at) => at * step);
}

/** Whole minutes of the clock between two times, at most six. */
export function minutesBetween(fromMs: number, toMs: number): readonly number[] {
  const minuteMs = 60_000;
  const stepMs = minuteMs * [1, 5, 15, 60].find((minutes) => (toMs - fromMs) / (minutes * minuteMs) <= 6)!;
  const first = Math.ceil(fromMs / stepMs) * stepMs;
  return Array.from({ length: Math.floor((toMs - first) / stepMs) + 1 }, (_, at) => first + at * stepMs);
}

/** The line through the points as an SVG path; a point alone is a dot. */
export function pathOf(
  points: readonly Point[],
  x: (atMs: number) => number,
  y: (value: number) => number,
): string {
  let path = "";
  let before: number | undefined;
  for (const { atMs, value } of points) {
    if (value === undefined) {
      before = undefined;
      continue;
    }
    const place = `${x(atMs).toFixed(1)} ${y(value).toFixed(1)}`;
    path += before !== undefined && atMs - before <= gapMs ? `L${place}` : `M${place}h0`;
    before = atMs;
  }
  return path;
}

/** The point nearest to a time, if something was measured about then. */
export function pointAt(points: readonly Point[], atMs: number): Point | undefined {
  let nearest: Point | undefined;
  for (const point of points)
    if (nearest === undefined || Math.abs(point.atMs - atMs) < Math.abs(nearest.atMs - atMs)) nearest = point;
  return nearest !== undefined && Math.abs(nearest.atMs - atMs) < gapMs ? nearest : undefined;
}
