/** `top` for scripts: the members as one table, and what is wrong. */

import { printableName } from "../../base/go/format.js";
import { escapeControls } from "../../base/text/printed-text.js";
import type { Problem } from "../../diagnosis/cluster-view.js";
import type { TopMember, TopView } from "../../diagnosis/load-cluster.js";
import { problemsOf } from "../../diagnosis/problems.js";
import { drawTable } from "../printers/table.js";
import { type Column, columns, roleOf } from "./columns.js";

/** Scripts know these by their positions. */
const firstTitles = ["member", "role", "behind", "data", "version", "address"] as const;

export function plainTable(view: TopView): string {
  const later = columns.filter(({ title }) => !firstTitles.some((first) => first === title));
  const header = [...firstTitles, ...later.map(({ title }) => title)];
  const rows = view.members.map((member) => [
    ...firstTitles.map((title) => firstCell(title, member, view)),
    ...later.map((column) => printableName(column.text(member, view))),
  ]);
  return `${drawTable({ header, rows })}Revision ${view.revision}\n\n${problemText(problemsOf(view))}`;
}

/** Formats the problems and their advice for people. */
export function problemText(problems: readonly Problem[]): string {
  const lines = problems.map(
    ({ text, advice }) => `! ${escapeControls(text)}\n  ${escapeControls(advice)}\n`,
  );
  return lines.join("") || "All members answer. Nothing is wrong.\n";
}

function firstCell(title: (typeof firstTitles)[number], member: TopMember, view: TopView): string {
  if (title === "version") return member.status?.version ?? "";
  if (title === "role") return roleOf(member);
  return printableName(columnOf(title).text(member, view));
}

function columnOf(title: string): Column {
  return columns.find((column) => column.title === title)!;
}
