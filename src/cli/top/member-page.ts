/** All that `top` knows of one member. */

import { releaseText } from "../../base/etcd/version.js";
import { hexId, printableName } from "../../base/go/format.js";
import { bytesText, durationText } from "../../base/text/quantities.js";
import { shownName } from "../../diagnosis/cluster-view.js";
import type { TopMember, TopView } from "../../diagnosis/load-cluster.js";
import { type LoadInterval, p50Ms, p99Ms, perSecond } from "../../diagnosis/rates.js";
import { splitAdvice } from "../../diagnosis/trouble-problems.js";
import { busyLines } from "./busy-lines.js";
import { cpuPercent, lagEntriesOf, rateText, roleOf } from "./columns.js";
import type { Line } from "./lines.js";

const labelWidth = 12;

export function memberPage(member: TopMember, view: TopView, width: number): readonly Line[] {
  const { load, status, urls, peerUrls } = member;
  const rows: readonly (readonly [label: string, value: string])[] = [
    ["id", hexId(BigInt(member.id))],
    ["clients", urls.join(" ")],
    ["members", peerUrls.join(" ")],
    ...(load === undefined ? [] : loadRows(load)),
    ...(status === undefined ? [] : statusRows(member, status, view)),
    ...(member.work === undefined ? [] : workRows(member.work)),
  ];
  const busy = { prefixes: load?.busyPrefixes ?? [], users: load?.busyUsers ?? [] };
  return [
    [[printableName(shownName(member)), "bold"], `  ${roleOf(member)}`],
    [],
    ...rows.map(([label, value]): Line => [[label.padEnd(labelWidth), "dim"], printableName(value)]),
    [],
    ...busyLines(busy, width),
  ];
}

type Rows = readonly (readonly [label: string, value: string])[];

function loadRows(load: NonNullable<TopMember["load"]>): Rows {
  const disk = `${bytesText(load.diskFreeBytes)} free of ${bytesText(load.diskBytes)}`;
  return [
    ["release", `quorate ${releaseText(load.release, load.commit)}`],
    ["up", durationText(Number(load.uptimeMs))],
    ["memory", bytesText(load.memoryBytes)],
    ["disk", load.diskBytes === 0n ? "unknown" : disk],
  ];
}

function statusRows(member: TopMember, status: NonNullable<TopMember["status"]>, view: TopView): Rows {
  const quota = status.quotaBytes > 0 ? ` of ${bytesText(status.quotaBytes)}` : "";
  // A degradation is among the errors only while the member cannot serve.
  const degraded = status.troubles.flatMap(({ kind }) =>
    kind?.$case === "degraded" ? [`degraded: ${splitAdvice(kind.value.reason)[0]}`] : [],
  );
  const problems = new Set([...status.errors.map((error) => error.trim()), ...degraded]);
  return [
    ["API", `etcd ${status.version}`],
    ["data", `${bytesText(status.usedBytes)}${quota}, ${bytesText(status.storeBytes)} on disk`],
    ["log", `entry ${status.appliedIndex}, ${lagEntriesOf(member, view)} behind`],
    ...[...problems].map((problem) => ["problem", problem] as const),
  ];
}

function workRows(work: LoadInterval): Rows {
  const row = (label: string, counts: readonly number[]): readonly [string, string] => {
    const times = [p50Ms(counts), p99Ms(counts)].map((ms) => (ms === undefined ? "" : durationText(ms)));
    const shown = times[0] === "" ? "" : `   p50 ${times[0]}   p99 ${times[1]}`;
    return [label, `${rateText(perSecond(counts, work))} a second${shown}`];
  };
  return [
    ["cpu", `${cpuPercent(work).toFixed(0)}% of one core`],
    row("reads", work.reads),
    row("writes", work.writes),
    row("disk syncs", work.syncs),
  ];
}
