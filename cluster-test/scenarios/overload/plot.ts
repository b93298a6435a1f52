/** Draws confirmed calls against offered load, as SVG. */
import { type Figures, isGeneratorBound } from "./figures.js";

type Point = Pick<Figures, "capacity" | "wanted" | "offered" | "goodput">;

const [width, height] = [720, 400];
const [left, right, top, bottom] = [76, 696, 48, 340];
/** People who confuse red and green can tell these apart. */
const colours = ["#0072b2", "#d55e00", "#009e73", "#cc79a7"];

/** One line for each name. */
export function plot(lines: ReadonlyMap<string, readonly Point[]>): string {
  const all = [...lines.values()].flat();
  const timesOf = ({ offered, capacity }: Point): number => Math.round((100 * offered) / capacity) / 100;
  const across = ticksUpTo(Math.max(...all.map(timesOf)));
  const up = ticksUpTo(Math.max(...all.flatMap(({ goodput, capacity }) => [goodput, capacity])));
  const x = (times: number): number => Math.round(left + ((right - left) * times) / across.at(-1)!);
  const y = (rate: number): number => Math.round(bottom - ((bottom - top) * rate) / up.at(-1)!);
  const drawn = [...lines].flatMap(([name, points], at) => {
    const colour = colours[at % colours.length]!;
    const path = points.map((point) => `${x(timesOf(point))},${y(point.goodput)}`).join(" ");
    const legend = `● ${name}, capacity ${rounded(points[0]!.capacity)}/s`;
    return [
      `<polyline points="${path}" fill="none" stroke="${colour}" stroke-width="2"/>`,
      ...points.map(
        (point) =>
          `<circle cx="${x(timesOf(point))}" cy="${y(point.goodput)}" r="4" stroke="${colour}" fill="${isGeneratorBound(point) ? "white" : colour}"/>`,
      ),
      text(left + (at * (right - left)) / lines.size, 26, legend, `text-anchor="start" fill="${colour}"`),
    ];
  });
  const remark = all.some(isGeneratorBound) ? " (○ the load generator was the limit)" : "";
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" width="${width}" font-family="sans-serif" font-size="13" text-anchor="middle">`,
    "<title>Calls confirmed in time, against offered load</title>",
    `<rect width="${width}" height="${height}" fill="white"/>`,
    ...up.map((rate) => `<path d="M${left} ${y(rate)}H${right}" stroke="#ddd"/>`),
    ...up.map((rate) => text(left - 8, y(rate) + 4, rounded(rate), 'text-anchor="end"')),
    ...across.map((times) => text(x(times), bottom + 22, `${times}×`)),
    text(
      (left + right) / 2,
      height - 12,
      `Offered load, as a multiple of the server's own capacity${remark}`,
    ),
    text(-(top + bottom) / 2, 20, "Confirmed in time, per second", 'transform="rotate(-90)"'),
    ...drawn,
    "</svg>\n",
  ].join("\n");
}

/** Round values from zero to at least `most`. */
function ticksUpTo(most: number): readonly number[] {
  const power = 10 ** Math.floor(Math.log10(most / 6));
  const step = power * [1, 2, 5, 10].find((factor) => 6 * factor * power >= most)!;
  return Array.from({ length: Math.ceil(most / step) + 1 }, (_, at) => Number((at * step).toPrecision(3)));
}

function rounded(rate: number): string {
  return Math.round(rate).toLocaleString("en");
}

function text(x: number, y: number, content: string, attributes = ""): string {
  return `<text x="${x}" y="${y}" ${attributes}>${content}</text>`;
}
