/** What `top` shows, and what its keys do. Pure, so that tests need no terminal. */

import { printableName } from "../../base/go/format.js";
import { escapeControls } from "../../base/text/printed-text.js";
import { durationText } from "../../base/text/quantities.js";
import { detailsOf, findingsOf } from "../../diagnosis/causes.js";
import { shownName } from "../../diagnosis/cluster-view.js";
import { hasLeader } from "../../diagnosis/link-problems.js";
import type { TopView } from "../../diagnosis/load-cluster.js";
import { addCounts, p50Ms, p99Ms, perSecond } from "../../diagnosis/rates.js";
import { busyLines } from "./busy-lines.js";
import { type Column, columns, rateText, requestsOf, sortedMembers } from "./columns.js";
import type { Line } from "./lines.js";
import { memberPage } from "./member-page.js";
import { memberTable } from "./table.js";

export interface TopState {
  readonly view: TopView | undefined;
  /** The reason why the last poll failed. */
  readonly failure: string | undefined;
  readonly page: "members" | "member" | "help";
  readonly sortedBy: Column;
  readonly isReversed: boolean;
  /** The id of a member. */
  readonly chosen: string | undefined;
  readonly isPaused: boolean;
}

export const firstState: TopState = {
  view: undefined,
  failure: undefined,
  page: "members",
  sortedBy: columns[0]!,
  isReversed: false,
  chosen: undefined,
  isPaused: false,
};

interface ScreenSize {
  readonly columns: number;
  readonly rows: number;
}

const keyHelp: readonly (readonly [key: string, does: string])[] = [
  ["↑ ↓", "choose"],
  ["Enter", "open"],
  ["← →", "sort"],
  ["r", "reverse"],
  ["Space", "pause"],
  ["?", "help"],
  ["q", "quit"],
];

/** The state after a key of keys.ts. */
export function press(state: TopState, key: string): TopState | "quit" {
  const { page, isReversed, isPaused } = state;
  switch (key) {
    case "quit":
      return "quit";
    case "back":
      return { ...state, page: "members" };
    case "?":
      return { ...state, page: page === "help" ? "members" : "help" };
    case "enter":
      return { ...state, page: page === "members" && state.chosen !== undefined ? "member" : "members" };
    case " ":
      return { ...state, isPaused: !isPaused };
    case "r":
      return { ...state, isReversed: !isReversed };
    case "left":
    case "right":
      return { ...state, sortedBy: besides(columns, state.sortedBy, key === "left" ? -1 : 1) };
    case "up":
    case "down":
      return chooseNext(state, key === "up" ? -1 : 1);
    default:
      return state;
  }
}

/** Takes a new look at the cluster. */
export function withNewView(state: TopState, view: TopView): TopState {
  const isThere = view.members.some(({ id }) => id === state.chosen);
  return { ...state, view, failure: undefined, chosen: isThere ? state.chosen : view.members[0]?.id };
}

function chooseNext(state: TopState, step: number): TopState {
  const { view, sortedBy, isReversed, chosen } = state;
  if (view === undefined) return state;
  const members = sortedMembers(view, sortedBy, isReversed).map(({ id }) => id);
  const next = Math.min(Math.max(members.indexOf(chosen ?? "") + step, 0), members.length - 1);
  return { ...state, chosen: members[next] };
}

function besides<Item>(items: readonly Item[], item: Item, step: number): Item {
  return items[(items.indexOf(item) + step + items.length) % items.length]!;
}

export function screenOf(state: TopState, size: ScreenSize): readonly Line[] {
  const { view, failure } = state;
  const footer: Line = keyHelp.flatMap(([key, does]) => [[key, "bold"] as const, ` ${does}   `]);
  const room = Math.max(1, size.rows - 1);
  const body =
    state.page === "help"
      ? helpPage
      : view === undefined
        ? waiting(failure)
        : pageOf(state, view, { ...size, rows: room });
  const filled = Array.from({ length: room }, (_, at): Line => body[at] ?? []);
  return size.rows > 1 ? [...filled, footer] : filled;
}

function waiting(failure: string | undefined): readonly Line[] {
  return failure === undefined
    ? [["Asking the members …"]]
    : [[["No endpoint answers: ", "red"], printableName(failure)]];
}

const helpPage: readonly Line[] = [
  [["Keys", "bold"]],
  ...keyHelp.map(([key, does]): Line => [`  ${key.padEnd(8)}${does}`]),
  [],
  [["Columns", "bold"]],
  ["  reads/s, writes/s   requests of clients that this member answered"],
  ["  p50, p99            half, and 99 of 100, took at most this time"],
  ["  sync p99            the same for writes to the disk"],
  ["  behind              entries of the log that others have applied and this member has not"],
  ["  data                live data, without history"],
];

function pageOf(state: TopState, view: TopView, size: ScreenSize): readonly Line[] {
  const member = view.members.find(({ id }) => id === state.chosen);
  if (state.page === "member" && member !== undefined) return memberPage(member, view, size.columns);
  const head = [headOf(state, view), totalsOf(view), []];
  const problems = problemLines(view, Math.floor(size.rows / 3));
  // At least the title and one member.
  const rowsMax = Math.max(1, size.rows - head.length - problems.length - 1);
  const { sortedBy, isReversed, chosen } = state;
  const table = memberTable(view, { sortedBy, isReversed, chosen, width: size.columns, rowsMax });
  return [...head, ...problems, ...table, [], ...busyLines(view, size.columns)];
}

function headOf({ failure, isPaused }: TopState, view: TopView): Line {
  const leader = view.members.find(({ status }) => status?.isLeader);
  const answering = view.members.filter(({ status }) => status !== undefined).length;
  return [
    ["quorate", "bold"],
    `  ${answering} of ${view.members.length} members answer  `,
    leader === undefined
      ? [hasLeader(view.members) ? "the leader does not answer" : "no leader", "red"]
      : `leader ${printableName(shownName(leader))}`,
    `  revision ${view.revision}`,
    view.awaited.length === 0 ? "" : [`  waiting for ${printableName(view.awaited.join(", "))}`, "yellow"],
    isPaused ? ["  paused", "yellow"] : "",
    failure === undefined ? "" : [`  ${printableName(failure)}`, "red"],
  ];
}

function totalsOf({ members }: TopView): Line {
  const works = members.flatMap(({ work }) => work ?? []);
  if (works.length === 0) return [["measuring …", "dim"]];
  const sum = (rates: readonly number[]): string => rateText(rates.reduce((total, rate) => total + rate, 0));
  const requests = addCounts(...works.map(requestsOf));
  const [p50, p99] = [p50Ms(requests), p99Ms(requests)];
  const times =
    p50 === undefined || p99 === undefined ? "" : `   p50 ${durationText(p50)}   p99 ${durationText(p99)}`;
  return [
    [sum(works.map((work) => perSecond(work.reads, work))), "bold"],
    " reads/s   ",
    [sum(works.map((work) => perSecond(work.writes, work))), "bold"],
    ` writes/s${times}`,
  ];
}

function problemLines(view: TopView, linesMax: number): readonly Line[] {
  const each = findingsOf(view).map((finding): readonly Line[] => [
    [[`! ${escapeControls(finding.text)}`, "red", "bold"]],
    ...detailsOf(finding).map((line) => [`  ${escapeControls(line)}`]),
  ]);
  // The effects of one cause must not push another cause off the screen.
  const lines = each.flat().length <= linesMax ? each.flat() : each.flatMap((all) => all.slice(0, 2));
  return lines.length === 0 ? [] : [...lines.slice(0, Math.max(1, linesMax)), []];
}
