/** The charts of the first screen. */

import { useMemo, useState } from "preact/hooks";
import { bytesText, countText, durationText } from "../../../src/base/text/quantities.js";
import { type MemberView, shownName } from "../../../src/diagnosis/cluster-view.js";
import { isSilent } from "../../../src/diagnosis/link-problems.js";
import type { PolledValue } from "../api/polled.js";
import { Choice } from "../parts/choice.js";
import { Empty, Loaded, Meter, Notice } from "../parts/states.js";
import type { History, Sample } from "./load-sample.js";
import { type Line, Plot, type PlotProps, type Span } from "./plot.js";

const ranges = { "5": "5 min", "15": "15 min", "60": "1 hour" } as const;
const shares = { p50Ms: "p50", p99Ms: "p99" } as const;
type Percentile = keyof typeof shares;
type RangeMinutes = keyof typeof ranges;

interface Chart extends Pick<PlotProps, "title" | "text" | "unit"> {
  /** True if the chart shows the chosen percentile. */
  readonly hasShares?: boolean;
  /** The explanation to show if the chart has no values. */
  readonly empty?: string;
  readonly of: (sample: Sample, share: Percentile) => number | undefined;
}

const latency = (title: string, kind: "reads" | "writes" | "syncs"): Chart => ({
  title,
  hasShares: true,
  of: (sample, share) => sample[kind][share],
  text: durationText,
  empty: "There were none",
  unit: 1_000,
});
const bytes = (title: string, of: Chart["of"]): Chart => ({ title, of, text: bytesText, unit: 1_000 });

const spaceTitle = "Live data";
const charts: readonly Chart[] = [
  {
    title: "Writes a second",
    of: ({ writes }) => writes.perSecond,
    text: countText,
    unit: 1_000,
  },
  latency("Write latency", "writes"),
  bytes(spaceTitle, ({ storeBytes }) => storeBytes),
  {
    title: "Reads a second",
    of: ({ reads }) => reads.perSecond,
    text: countText,
    unit: 1_000,
  },
  latency("Read latency", "reads"),
  latency("Disk sync", "syncs"),
  {
    title: "CPU",
    of: ({ processorPercent }) => processorPercent,
    text: (percent) => `${countText(percent)} %`,
    unit: 1_000,
  },
  bytes("Memory", ({ memoryBytes }) => memoryBytes),
  bytes("Free disk space", ({ diskFreeBytes }) => diskFreeBytes),
  {
    title: "Age of the last backup",
    of: ({ backupAgeSeconds }) => backupAgeSeconds,
    text: (seconds) => durationText(seconds * 1_000),
    empty: "No backups are saved: start the members with --backup-dir",
    unit: 60,
  },
];

interface LoadViewProps {
  readonly members: readonly MemberView[];
  readonly history: PolledValue<History>;
}

export function LoadView({ members, history }: LoadViewProps) {
  const [chosen, setChosen] = useState<RangeMinutes>();
  const [share, setShare] = useState<Percentile>("p99Ms");
  const [pointedMs, point] = useState<number>();
  const samples = [...(history.value?.values() ?? [])].flat();
  const toMs = samples.reduce((newest, { atMs }) => Math.max(newest, atMs), 0);
  const sinceMs = samples.reduce((oldest, { atMs }) => Math.min(oldest, atMs), toMs);
  // As much as there is, until somebody chooses.
  const minutes =
    chosen ?? (["5", "15"] as const).find((short) => toMs - sinceMs < Number(short) * 60_000) ?? "60";
  const lines = useMemo(
    () =>
      charts.map(({ of }) =>
        members.map((member, colour): Line => {
          const samples = history.value?.get(member.id) ?? [];
          return {
            name: shownName(member),
            colour: colour % 7,
            points: samples.map((sample) => ({ atMs: sample.atMs, value: of(sample, share) })),
          };
        }),
      ),
    [history.value, share],
  );
  const span: Span = { fromMs: toMs - Number(minutes) * 60_000, toMs, pointedMs, point };
  const unknown = members.filter(
    (member) => isSilent(member) && member.name !== "" && history.value?.get(member.id)?.length === 0,
  );
  return (
    <>
      <div class="row between">
        <h2>Load of each member</h2>
        <div class="row">
          <Choice label="Latency percentile" options={shares} value={share} onChange={setShare} />
          <Choice label="Range" options={ranges} value={minutes} onChange={setChosen} />
        </div>
      </div>
      {unknown.length > 0 && (
        <Notice kind="quiet">
          The charts lack {unknown.map(shownName).join(", ")}: each member keeps its own history, and this
          browser has no copy.
        </Notice>
      )}
      <Loaded from={history}>
        {() =>
          toMs === 0 ? (
            <Empty title="No figures yet">A member measures every 10 seconds, from its start on.</Empty>
          ) : (
            <div class="cards">
              {charts.map(({ title, text, unit, hasShares, empty = "Not measured" }, at) => (
                <Plot
                  key={title}
                  title={hasShares ? `${title}, ${shares[share]}` : title}
                  lines={lines[at]!}
                  {...{ text, unit, span, empty }}
                >
                  {title === spaceTitle && <Quota members={members} />}
                </Plot>
              ))}
            </div>
          )
        }
      </Loaded>
    </>
  );
}

/** Shows the quota usage of the member that is nearest to its quota. */
function Quota({ members }: { readonly members: readonly MemberView[] }) {
  const shareOf = ({ status }: MemberView): number =>
    status?.quotaBytes ? status.usedBytes / status.quotaBytes : 0;
  const fullest = members.toSorted((a, b) => shareOf(b) - shareOf(a))[0]?.status;
  if (!fullest?.quotaBytes) return null;
  const text = `${bytesText(fullest.usedBytes)} of ${bytesText(fullest.quotaBytes)}`;
  return (
    <div class="quota">
      <Meter label="Space against the quota" value={fullest.usedBytes} max={fullest.quotaBytes} text={text} />
      <span class="quiet">{text}</span>
    </div>
  );
}
