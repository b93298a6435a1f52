/** `top` for scripts: the members as one table, and what is wrong. */

import { printableName } from "../../base/go/format.js";
import { escapeControls } from "../../base/text/printed-text.js";
import type { Problem } from "../../diagnosis/cluster-view.js";
import type { TopView } from "../../diagnosis/load-cluster.js";
import { problemsOf } from "../../diagnosis/problems.js";
import { drawTable } from "../printers/table.js";
import { columns } from "./columns.js";

export function plainTable(view: TopView): string {
  const header = columns.map(({ title }) => title);
  const rows = view.members.map((member) =>
    columns.map((column) => printableName(column.text(member, view))),
  );
  return `${drawTable({ header, rows })}Revision ${view.revision}\n\n${problemText(problemsOf(view))}`;
}

/** Formats the problems and their advice for people. */
export function problemText(problems: readonly Problem[]): string {
  const lines = problems.map(
    ({ text, advice }) => `! ${escapeControls(text)}\n  ${escapeControls(advice)}\n`,
  );
  return lines.join("") || "All members answer. Nothing is wrong.\n";
}
