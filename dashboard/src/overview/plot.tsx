/** A chart with a line for each member. All charts of a page share one time under the pointer. */
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { clockText } from "../numbers.js";
import { Card } from "../parts/page.js";
import { minutesBetween, type Point, pathOf, pointAt, ticksUpTo, type Unit } from "./plot-scale.js";

export interface Line {
  readonly name: string;
  /** The index of its colour among those of the members. */
  readonly colour: number;
  readonly points: readonly Point[];
}

/** The time span that all charts of a page show. */
export interface Span {
  readonly fromMs: number;
  readonly toMs: number;
  /** The time under the pointer. */
  readonly pointedMs: number | undefined;
  readonly point: (atMs: number | undefined) => void;
}

export interface PlotProps {
  readonly title: string;
  readonly lines: readonly Line[];
  readonly text: (value: number) => string;
  readonly unit: Unit;
  readonly span: Span;
  /** Stands in place of the lines if there is no value at all. */
  readonly empty: string;
  /** Content to show below the chart. */
  readonly children?: ComponentChildren;
}

export function Plot({ title, lines, text, unit, span, empty, children }: PlotProps) {
  const { pointedMs, toMs } = span;
  const isEmpty = lines.every(({ points }) =>
    points.every(({ atMs, value }) => value === undefined || atMs < span.fromMs),
  );
  if (isEmpty)
    return (
      <Card title={title}>
        <p class="state">{empty}</p>
      </Card>
    );
  const newest = lines.map(({ points }) => pointAt(points, pointedMs ?? toMs)?.value);
  return (
    <Card
      title={title}
      aside={pointedMs && <time class="quiet">{clockText(pointedMs, { seconds: true })}</time>}
    >
      <figure class="plot">
        <Drawing {...{ lines, text, unit, span }} />
        <TimeSlider
          {...{ title, span }}
          said={lines.map(({ name }, at) => `${name}: ${valueText(newest[at], text)}`)}
        />
        <figcaption>
          {lines.map(({ name, colour }, at) => (
            <span key={name} class={`member-${colour}`}>
              {name} <b>{valueText(newest[at], text)}</b>
            </span>
          ))}
        </figcaption>
      </figure>
      {children}
    </Card>
  );
}

function valueText(value: number | undefined, text: (value: number) => string): string {
  return value === undefined ? "–" : text(value);
}

/** Makes the chart usable with a keyboard and a screen reader: arrow keys move the time, and its values are read aloud. */
function TimeSlider({
  title,
  span: { fromMs, toMs, pointedMs, point },
  said,
}: {
  readonly title: string;
  readonly span: Span;
  readonly said: readonly string[];
}) {
  return (
    <input
      type="range"
      class="unseen"
      aria-label={`${title}: time`}
      aria-valuetext={`${clockText(pointedMs ?? toMs, { seconds: true })}: ${said.join(", ")}`}
      min={fromMs}
      max={toMs}
      step={10_000}
      value={pointedMs ?? toMs}
      onInput={({ currentTarget }) => point(Number(currentTarget.value))}
      onBlur={() => point(undefined)}
    />
  );
}

const heightPx = 132;
/** Half of the width of a time on the axis: the last one must fit too. */
const halfTimePx = 16;
/** Room for the axes. */
const margin = { left: 66, right: 6, top: 8, bottom: 20 };

function Drawing({ lines, text, unit, span }: Omit<PlotProps, "title" | "children" | "empty">) {
  const [element, widthPx] = useWidth();
  const { fromMs, toMs, pointedMs, point } = span;
  const bottom = heightPx - margin.bottom;
  const innerPx = Math.max(1, widthPx - margin.left - margin.right);
  const x = (atMs: number): number => margin.left + (innerPx * (atMs - fromMs)) / (toMs - fromMs);
  const still = useMemo(() => {
    const shown = lines.map((line) => ({
      ...line,
      points: line.points.filter(({ atMs }) => atMs >= fromMs),
    }));
    const highest = Math.max(0, ...shown.flatMap(({ points }) => points.map(({ value = 0 }) => value)));
    const ticks = ticksUpTo(highest || 4, unit);
    const y = (value: number): number => bottom - ((bottom - margin.top) * value) / ticks.at(-1)!;
    return (
      <>
        {ticks.map((tick) => (
          <g key={tick}>
            <path class="grid" d={`M${margin.left} ${y(tick)}H${widthPx - margin.right}`} />
            <text x={margin.left - 6} y={y(tick) + 4} text-anchor="end">
              {text(tick)}
            </text>
          </g>
        ))}
        {minutesBetween(fromMs, toMs).map((atMs) => (
          <text key={atMs} x={Math.min(x(atMs), widthPx - halfTimePx)} y={heightPx - 4} text-anchor="middle">
            {clockText(atMs, { seconds: false })}
          </text>
        ))}
        {shown.map(({ name, colour, points }) => (
          <path key={name} class={`line member-${colour}`} d={pathOf(points, x, y)} />
        ))}
      </>
    );
  }, [lines, fromMs, toMs, widthPx]);
  const follow = ({ offsetX }: PointerEvent): void => {
    const share = Math.min(1, Math.max(0, (offsetX - margin.left) / innerPx));
    point(fromMs + share * (toMs - fromMs));
  };
  return (
    <div ref={element} class="drawing">
      <svg
        width={widthPx}
        height={heightPx}
        aria-hidden="true"
        onPointerMove={follow}
        onPointerDown={follow}
        onPointerLeave={() => point(undefined)}
      >
        {still}
        {pointedMs && <path class="pointer" d={`M${x(pointedMs)} ${margin.top}V${bottom}`} />}
      </svg>
    </div>
  );
}

function useWidth() {
  const element = useRef<HTMLDivElement>(null);
  const [widthPx, setWidthPx] = useState(300);
  useLayoutEffect(() => {
    const observer = new ResizeObserver(([entry]) => setWidthPx(Math.round(entry!.contentRect.width)));
    observer.observe(element.current!);
    return () => observer.disconnect();
  }, []);
  return [element, widthPx] as const;
}
