/**
 * Counters, gauges and histograms in Prometheus's text format (version 0.0.4), or as OpenMetrics. An increment only adds to a field; the
 * text is built at each scrape. metric-catalogue.ts lists the metrics; extensions add theirs.
 */
import { assert } from "../assert.js";
import { type MetricCatalogue, type MetricSpec, metricCatalogue } from "./metric-catalogue.js";

/** A value that only increases. */
export class Counter {
  value = 0;

  /** `by` must not be negative. */
  add(by = 1): void {
    this.value += by;
  }
}

/** A value that can increase and decrease. It is either set, or read by a function at each scrape. */
export class Gauge {
  private read: () => number = () => 0;

  set(value: number): void {
    this.read = () => value;
  }

  /** From now on, `read` supplies the value at each scrape. */
  follow(read: () => number): void {
    this.read = read;
  }

  get value(): number {
    return this.read();
  }
}

/** One of the values in a bucket, with the trace of its call. */
interface Exemplar {
  readonly traceId: string;
  readonly value: number;
  readonly seenMs: number;
}

/** Counts observations in buckets, each with an upper bound. */
export class Histogram {
  /** The last one of each bucket. */
  readonly exemplars: Exemplar[] = [];
  /** One count for each bound, and a last one for values above all bounds. Not cumulative. */
  readonly counts: Float64Array;
  sum = 0;

  constructor(readonly bounds: readonly number[]) {
    this.counts = new Float64Array(bounds.length + 1);
  }

  /** `traceId` makes the value the example of its bucket. */
  observe(value: number, traceId?: string): void {
    const { bounds } = this;
    let at = 0;
    while (at < bounds.length && value > bounds[at]!) at++;
    this.counts[at]!++;
    this.sum += value;
    if (traceId !== undefined) this.exemplars[at] = { traceId, value, seenMs: Date.now() };
  }
}

type Series = Counter | Gauge | Histogram;
type NameOf<Catalogue, Kind extends MetricSpec["kind"]> = {
  [Name in keyof Catalogue]: Catalogue[Name] extends { readonly kind: Kind } ? Name : never;
}[keyof Catalogue] &
  string;

interface Family {
  readonly spec: MetricSpec;
  /** The series, by their label text. Label values come from code, not from users, so there are few. */
  readonly series: Map<string, Series>;
}

/**
 * Holds every metric of the catalogue. Metrics without labels are reported from the start, with value 0. Series with
 * labels are created on first use. Code that increments often should look a series up once and keep it.
 */
export class MetricRegistry<Catalogue extends MetricCatalogue = typeof metricCatalogue> {
  private readonly families = new Map<string, Family>();
  /** True if there can be exemplars. Only OpenMetrics has them. */
  hasExemplars = false;

  constructor() {
    this.with(metricCatalogue);
  }

  /** Adds metrics, unless it has them. Returns itself, typed for their names. */
  with<More extends MetricCatalogue>(more: More): MetricRegistry<More> {
    for (const [name, spec] of Object.entries(more)) {
      if (this.families.has(name)) continue;
      this.families.set(name, { spec, series: new Map() });
      if (!spec.labels?.length) this.series(name, []);
    }
    return this as unknown as MetricRegistry<More>;
  }

  /** `labelValues` must be in the order of the label names in the catalogue. */
  counter(name: NameOf<Catalogue, "counter">, ...labelValues: readonly string[]): Counter {
    return this.series(name, labelValues) as Counter;
  }

  gauge(name: NameOf<Catalogue, "gauge">, ...labelValues: readonly string[]): Gauge {
    return this.series(name, labelValues) as Gauge;
  }

  /** From now on, `read` supplies the value of a counter at each scrape. Only for counters without labels. */
  follow(name: NameOf<Catalogue, "counter">, read: () => number): void {
    const family = this.families.get(name)!;
    assert(!family.spec.labels?.length, `metric ${name} has labels`);
    const series = new Gauge();
    series.follow(read);
    family.series.set("", series);
  }

  histogram(name: NameOf<Catalogue, "histogram">, ...labelValues: readonly string[]): Histogram {
    return this.series(name, labelValues) as Histogram;
  }

  /** Drops all series of a metric. For labels that name things which can disappear. */
  forget(name: NameOf<Catalogue, "gauge">): void {
    this.families.get(name)!.series.clear();
  }

  /** Drops the series of all metrics in which `label` has this value. */
  forgetLabel(label: string, value: string): void {
    const pair = `,${label}="${escapeLabel(value)}",`;
    for (const { series } of this.families.values())
      for (const labels of series.keys()) if (`,${labels},`.includes(pair)) series.delete(labels);
  }

  /** The text of all metrics, or of those that match `names`, sorted by name and labels. */
  text(format: "prometheus" | "openmetrics" = "prometheus", names?: RegExp): string {
    const lines: string[] = [];
    const isOpen = format === "openmetrics";
    for (const name of [...this.families.keys()].sort()) {
      const { spec, series } = this.families.get(name)!;
      if (series.size === 0 || names?.test(name) === false) continue;
      const [family, kind] = isOpen ? openFamily(name, spec) : [name, spec.kind];
      lines.push(`# HELP ${family} ${spec.help}`, `# TYPE ${family} ${kind}`);
      for (const labels of [...series.keys()].sort())
        writeSeries(lines, { name, labels, series: series.get(labels)!, isOpen });
    }
    if (isOpen) lines.push("# EOF");
    return `${lines.join("\n")}\n`;
  }

  private series(name: string, labelValues: readonly string[]): Series {
    const { spec, series } = this.families.get(name)!;
    const names = spec.labels ?? [];
    assert(names.length === labelValues.length, `metric ${name} has ${names.length} labels`);
    // Sort labels by name, as Prometheus's Go client does: scripts search for whole lines.
    const labels = names
      .map((label, at) => `${label}="${escapeLabel(labelValues[at]!)}"`)
      .sort()
      .join(",");
    const known = series.get(labels);
    if (known !== undefined) return known;
    const made = makeSeries(spec);
    series.set(labels, made);
    return made;
  }
}

function makeSeries(spec: MetricSpec): Series {
  switch (spec.kind) {
    case "counter":
      return new Counter();
    case "gauge":
      return new Gauge();
    case "histogram":
      return new Histogram(spec.bounds);
  }
}

/** The name of a counter ends in `_total`, but not that of its family. Without this end it is no counter in OpenMetrics. */
function openFamily(name: string, { kind }: MetricSpec): readonly [name: string, kind: string] {
  if (kind !== "counter") return [name, kind];
  return name.endsWith("_total") ? [name.slice(0, -"_total".length), kind] : [name, "unknown"];
}

interface WrittenSeries {
  readonly name: string;
  readonly labels: string;
  readonly series: Series;
  readonly isOpen: boolean;
}

function writeSeries(lines: string[], { name, labels, series, isOpen }: WrittenSeries): void {
  if (!(series instanceof Histogram)) {
    lines.push(`${name}${braced(labels)} ${numberText(series.value)}`);
    return;
  }
  const prefix = labels === "" ? "" : `${labels},`;
  let total = 0;
  for (const [at, bound] of [...series.bounds, Number.POSITIVE_INFINITY].entries()) {
    total += series.counts[at]!;
    const example = isOpen ? exampleText(series.exemplars[at]) : "";
    lines.push(`${name}_bucket{${prefix}le="${numberText(bound)}"} ${total}${example}`);
  }
  lines.push(
    `${name}_sum${braced(labels)} ${numberText(series.sum)}`,
    `${name}_count${braced(labels)} ${total}`,
  );
}

function exampleText(exemplar: Exemplar | undefined): string {
  if (exemplar === undefined) return "";
  const { traceId, value, seenMs } = exemplar;
  return ` # {trace_id="${traceId}"} ${numberText(value)} ${seenMs / 1_000}`;
}

function braced(labels: string): string {
  return labels === "" ? "" : `{${labels}}`;
}

/** Prometheus writes infinities as +Inf and -Inf. */
function numberText(value: number): string {
  if (Number.isFinite(value)) return String(value);
  if (Number.isNaN(value)) return "NaN";
  return value > 0 ? "+Inf" : "-Inf";
}

function escapeLabel(value: string): string {
  return value.replaceAll("\\", "\\\\").replaceAll("\n", "\\n").replaceAll('"', '\\"');
}
