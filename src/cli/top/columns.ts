/** The columns of the table of members, and how numbers are shown. */

import { releaseText } from "../../base/etcd/version.js";
import { bytesText, durationText } from "../../base/text/quantities.js";
import { shownName } from "../../diagnosis/cluster-view.js";
import type { TopMember, TopView } from "../../diagnosis/load-cluster.js";
import { addCounts, type LoadInterval, p50Ms, p99Ms, perSecond } from "../../diagnosis/rates.js";

export interface Column {
  readonly title: string;
  /** The order in which a narrow window drops columns: the highest rank first. */
  readonly rank: number;
  readonly isText?: boolean;
  readonly text: (member: TopMember, view: TopView) => string;
  /** The sort key. Undefined sorts last, and numbers sort in descending order. */
  readonly order: (member: TopMember, view: TopView) => string | number | undefined;
}

export function rateText(perSecond: number): string {
  return perSecond < 10 && perSecond > 0 ? perSecond.toFixed(1) : Math.round(perSecond).toLocaleString("en");
}

export function roleOf({ status, isLearner, joining, name }: TopMember): string {
  if (joining?.isRebuilt) return "rebuilding";
  if (status === undefined) return name === "" ? "unstarted" : "no answer";
  return status.isLeader ? "leader" : isLearner ? "learner" : "follower";
}

/** Entries of the log that others have and this member has not applied. */
export function lagEntriesOf({ status }: TopMember, { newestIndex }: TopView): number | undefined {
  return status && Math.max(0, newestIndex - status.appliedIndex);
}

export function cpuPercent({ processorMs, seconds }: LoadInterval): number {
  return processorMs / seconds / 10;
}

/** The latency buckets of reads and writes together. */
export function requestsOf({ reads, writes }: LoadInterval): readonly number[] {
  return addCounts(reads, writes);
}

function releaseOf({ load, status }: TopMember): string {
  // A member of etcd says only the version of the API.
  return load === undefined ? (status?.version ?? "") : releaseText(load.release, load.commit);
}

/** A column of numbers, which are unknown for some members. */
function numbers(
  title: string,
  rank: number,
  order: (member: TopMember, view: TopView) => number | undefined,
  shown: (value: number) => string,
): Column {
  const text = (member: TopMember, view: TopView): string => {
    const value = order(member, view);
    return value === undefined ? "" : shown(value);
  };
  return { title, rank, order, text };
}

function texts(title: string, rank: number, text: (member: TopMember) => string): Column {
  return { title, rank, isText: true, text, order: text };
}

export const columns: readonly Column[] = [
  texts("member", 0, shownName),
  texts("role", 1, roleOf),
  numbers("reads/s", 2, ({ work }) => work && perSecond(work.reads, work), rateText),
  numbers("writes/s", 2, ({ work }) => work && perSecond(work.writes, work), rateText),
  numbers("p50", 6, ({ work }) => work && p50Ms(requestsOf(work)), durationText),
  numbers("p99", 3, ({ work }) => work && p99Ms(requestsOf(work)), durationText),
  numbers("sync p99", 5, ({ work }) => work && p99Ms(work.syncs), durationText),
  numbers("behind", 4, lagEntriesOf, (entries) => entries.toLocaleString("en")),
  numbers("data", 4, ({ status }) => status?.usedBytes, bytesText),
  numbers(
    "disk free",
    7,
    ({ load }) => (load?.diskBytes ? Number(load.diskFreeBytes) : undefined),
    bytesText,
  ),
  numbers(
    "cpu",
    6,
    ({ work }) => work && cpuPercent(work),
    (percent) => `${percent.toFixed(0)}%`,
  ),
  numbers("memory", 8, ({ load }) => load && Number(load.memoryBytes), bytesText),
  texts("release", 9, releaseOf),
  texts("address", 10, ({ urls, peerUrls }) => (urls.length > 0 ? urls : peerUrls).join(" ")),
];

export function sortedMembers(view: TopView, column: Column, isReversed: boolean): readonly TopMember[] {
  const direction = isReversed ? -1 : 1;
  const before = (a: string | number, b: string | number): boolean =>
    typeof a === "number" && typeof b === "number" ? a > b : a < b;
  return view.members.toSorted((one, other) => {
    const [a, b] = [column.order(one, view), column.order(other, view)];
    if (a === b) return 0;
    if (a === undefined) return 1;
    if (b === undefined) return -1;
    return before(a, b) ? -direction : direction;
  });
}
