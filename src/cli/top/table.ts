/** The table of members for a terminal: as many columns as fit. */

import { printableName } from "../../base/go/format.js";
import type { TopMember, TopView } from "../../diagnosis/load-cluster.js";
import { type Column, columns, sortedMembers } from "./columns.js";
import type { Line, Part, Style } from "./lines.js";

const gap = "  ";
/** "99.9 ms". A table whose columns move with each look is hard to read. */
const numberWidthMin = 7;

interface TableOptions {
  readonly sortedBy: Column;
  readonly isReversed: boolean;
  /** The id of the chosen member. */
  readonly chosen: string | undefined;
  readonly width: number;
  readonly rowsMax: number;
}

interface ShownColumn {
  readonly column: Column;
  readonly title: string;
  readonly width: number;
}

export function memberTable(view: TopView, options: TableOptions): readonly Line[] {
  const { sortedBy, isReversed, chosen, rowsMax } = options;
  const members = sortedMembers(view, sortedBy, isReversed);
  const shown = fitting(view, options);
  const head = shown.flatMap(({ column, title, width }): readonly Part[] => {
    const text = aligned(title, width, column);
    return [column === sortedBy ? [text, "bold", "cyan"] : [text, "bold"], gap];
  });
  const at = members.findIndex(({ id }) => id === chosen);
  // The chosen member stays in sight.
  const first = Math.min(Math.max(0, at - rowsMax + 1), Math.max(0, members.length - rowsMax));
  const rows = members.slice(first, first + rowsMax).map((member): Line => {
    const cells = shown.map(({ column, width }) =>
      aligned(printableName(column.text(member, view)), width, column),
    );
    return [[cells.join(gap), ...stylesOf(member, member.id === chosen)]];
  });
  return [head, ...rows];
}

function stylesOf({ status, name }: TopMember, isChosen: boolean): readonly Style[] {
  const own: readonly Style[] =
    status === undefined ? (name === "" ? ["dim"] : ["red"]) : status.isLeader ? ["green"] : [];
  return isChosen ? [...own, "reverse"] : own;
}

function fitting(view: TopView, { sortedBy, isReversed, width }: TableOptions): readonly ShownColumn[] {
  let shown = columns.map((column): ShownColumn => {
    const title = column === sortedBy ? `${column.title}${isReversed ? "▲" : "▼"}` : column.title;
    const cells = view.members.map((member) => printableName(column.text(member, view)));
    const least = column.isText === true ? 0 : numberWidthMin;
    return { column, title, width: Math.max(least, ...[title, ...cells].map((text) => [...text].length)) };
  });
  const total = (): number => shown.reduce((sum, one) => sum + one.width + gap.length, -gap.length);
  while (total() > width && shown.length > 1) {
    const droppable = shown.filter(({ column }) => column !== sortedBy && column.rank > 0);
    const last = droppable.sort((a, b) => a.column.rank - b.column.rank).at(-1);
    if (last === undefined) break;
    shown = shown.filter((one) => one !== last);
  }
  return shown;
}

function aligned(text: string, width: number, { isText }: Column): string {
  const space = " ".repeat(Math.max(0, width - [...text].length));
  return isText === true ? text + space : space + text;
}
