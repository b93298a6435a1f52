/**
 * The report of a mixed run: one HTML file without scripts. It says first what broke and when. Then it shows the faults on a time
 * line with the throughput and the latency under it, and each broken promise with the operations and faults around it.
 */

import type { MixPlan } from "../faults/plan.js";
import type { CheckedWorkload } from "../workloads/chapters.js";
import type { Breach, Timed } from "../workloads/workload.js";
import { drawFaults, type Mark, type RunTimes, seconds } from "./fault-chart.js";
import { describeValue, escapeText as text } from "./plain-text.js";

export interface RunRecord extends RunTimes {
  readonly title: string;
  readonly workloads: readonly CheckedWorkload[];
  /** Why the run ended early. */
  readonly failure: string | undefined;
  readonly plan: MixPlan;
}

/** A broken promise with its place on the page. */
interface Shown {
  readonly workload: CheckedWorkload;
  readonly breach: Breach;
  /** When the operation began that showed it. */
  readonly atMs: number;
  readonly id: string;
}

const widthPixels = 1_000;
/** Around the operations of a broken promise. */
const partBeforeMs = 10_000;
const partAfterMs = 5_000;
/** Operations shown before and after each one that failed a check. */
const neighbours = 8;
/** Broken promises described for each workload. The first one says most. */
const breachesShown = 10;
const detailLettersMax = 400;

const style = `
body { font: 14px/1.4 system-ui, sans-serif; margin: 2em; color: #222; background: #fff }
.line { overflow-x: auto; border: 1px solid #ccc }
svg { display: block }
svg text { font: 11px system-ui, sans-serif }
.fault { fill: #bcd9ee }
.broken { stroke: #d00; stroke-width: 2; opacity: .5 }
svg .mark { fill: #c00; font-weight: bold }
table { border-collapse: collapse; margin: .5em 0 1.5em }
td, th { border: 1px solid #ddd; padding: 2px 8px; text-align: left; vertical-align: top }
.operations td:last-child { font-family: monospace; overflow-wrap: anywhere }
pre { white-space: pre-wrap; overflow-wrap: anywhere }
summary { cursor: pointer }
summary h3 { display: inline }
.bad { background: #fdd }
.good { color: #171 }`;

export function renderReport(run: RunRecord): string {
  const broken = run.workloads
    .filter(({ breaches }) => breaches.length > 0)
    .map((workload) => ({ workload, shown: showBreaches(run, workload) }))
    .sort((one, other) => one.shown[0]!.atMs - other.shown[0]!.atMs);
  const firsts = broken.map(({ shown }) => shown[0]!);
  const marks = firsts.map(({ atMs, workload, id }): Mark => ({ atMs, label: workload.name, id }));
  const counts = run.workloads.map(
    ({ name, timeline, breaches: { length } }) =>
      `<tr><td>${text(name)}<td>${timeline.total}<td${length > 0 ? ' class="bad"' : ""}>${length}`,
  );
  const { startedMs, endedMs } = run;
  return `<!doctype html><html lang="en"><meta charset="utf-8"><title>${text(run.title)}</title><style>${style}</style>
<h1>${text(run.title)}</h1>
${verdict(run, firsts)}
<h2>Faults</h2>
<p>Times are in seconds since the start. Red lines mark the first broken promise of each workload.</p>
<div class="line">${drawFaults(run, { fromMs: startedMs, toMs: endedMs, widthPixels, byKind: true, marks })}</div>
${broken.map(({ workload, shown }) => describeWorkload(run, workload, shown)).join("\n")}
<h2>Workloads</h2>
<table><tr><th>workload<th>operations<th>broken promises${counts.join("\n")}</table>
<details><summary>The plan of this run. Saved as a file, it can be repeated with --plan.</summary><pre>${text(JSON.stringify(run.plan))}</pre></details>
</html>
`;
}

/** What broke, the first one first, and why the run ended. */
function verdict(run: RunRecord, firsts: readonly Shown[]): string {
  if (run.failure === undefined && firsts.length === 0) return '<p class="good">No promise was broken.</p>';
  const items = firsts.map(
    ({ atMs, workload, breach, id }) =>
      `<li>${seconds(run, atMs)} s, <a href="#${id}">${text(`${workload.name}: ${cut(breach.what)}`)}</a>`,
  );
  const list =
    items.length === 0 ? "" : `<p>The first broken promise of each workload:</p><ul>${items.join("\n")}</ul>`;
  const end =
    run.failure === undefined ? "" : `<p>The run ended with this error:</p><pre>${text(run.failure)}</pre>`;
  return `<div class="bad">${list}${end}</div>`;
}

/** The first ones, in the order of their times. */
function showBreaches(run: RunRecord, workload: CheckedWorkload): readonly Shown[] {
  return workload.breaches
    .map((breach) => ({
      workload,
      breach,
      atMs: Math.min(
        run.endedMs,
        Math.max(run.startedMs, ...breach.operations.map(({ startedMs }) => startedMs)),
      ),
    }))
    .sort((one, other) => one.atMs - other.atMs)
    .slice(0, breachesShown)
    .map((shown, at) => ({ ...shown, id: `${workload.name.replaceAll(" ", "-")}-${at + 1}` }));
}

function describeWorkload(
  run: RunRecord,
  { name, breaches }: CheckedWorkload,
  shown: readonly Shown[],
): string {
  const count = `${breaches.length} broken promise${breaches.length === 1 ? "" : "s"}`;
  const more = shown.length < breaches.length ? `, the first ${shown.length} are shown` : "";
  const sections = shown.map(
    (one, at) =>
      `<details id="${one.id}"${at === 0 ? " open" : ""}><summary><h3>${seconds(run, one.atMs)} s: ${text(cut(one.breach.what))}</h3></summary>
${describeBreach(run, one)}</details>`,
  );
  return `<h2>${text(name)}: ${count}${more}</h2>${sections.join("\n")}`;
}

function describeBreach(run: RunRecord, { workload, breach, atMs }: Shown): string {
  /** The breach calls them T1, T2 and so on. */
  const involved = new Map(breach.operations.map((operation, index) => [operation, `T${index + 1}`]));
  const sorted = workload.operations.toSorted((one, other) => one.startedMs - other.startedMs);
  const around = new Set<Timed>();
  sorted.forEach((operation, index) => {
    if (!involved.has(operation)) return;
    for (const near of sorted.slice(Math.max(0, index - neighbours), index + neighbours + 1))
      around.add(near);
  });
  const rows = sorted
    .filter((operation) => around.has(operation))
    .map((operation) => describeOperation(run, operation, involved.get(operation)));
  const firstMs = Math.min(atMs, ...breach.operations.map(({ startedMs }) => startedMs));
  const fromMs = Math.max(run.startedMs, firstMs - partBeforeMs);
  const toMs = Math.min(run.endedMs, atMs + partAfterMs);
  const marks = [...involved].map(
    ([{ startedMs }, label]): Mark => ({ atMs: startedMs, label, id: undefined }),
  );
  const part = { fromMs, toMs, widthPixels, byKind: false, marks };
  const faults = run.faults.filter(({ startedMs, endedMs }) => startedMs <= atMs && endedMs >= fromMs);
  return `<p>Faults in the ${Math.ceil((atMs - fromMs) / 1_000)} s before: ${text(faults.map(({ what }) => what).join("; ") || "none")}</p>
<div class="line">${drawFaults(run, part)}</div>
<table class="operations"><tr><th><th>client<th>from (s)<th>to (s)<th>operation${rows.join("\n")}</table>`;
}

function describeOperation(run: RunRecord, operation: Timed, label: string | undefined): string {
  const { client, startedMs, endedMs, ...details } = operation;
  const end = Number.isFinite(endedMs) ? seconds(run, endedMs) : "no answer";
  const shown = cut(describeValue(details, run.startedMs).slice(1, -1));
  return `<tr${label === undefined ? "" : ' class="bad"'}><td>${label ?? ""}<td>${text(client)}<td>${seconds(run, startedMs)}<td>${end}<td>${text(shown)}`;
}

function cut(long: string): string {
  return long.length > detailLettersMax ? `${long.slice(0, detailLettersMax)}…` : long;
}
