/** `top` for scripts: the members as one table, and what is wrong. */

import { printableName } from "../../base/go/format.js";
import { escapeControls } from "../../base/text/printed-text.js";
import { detailsOf, type Finding, findingsOf } from "../../diagnosis/causes.js";
import type { TopView } from "../../diagnosis/load-cluster.js";
import { drawTable } from "../printers/table.js";
import { columns } from "./columns.js";

export function plainTable(view: TopView): string {
  const header = columns.map(({ title }) => title);
  const rows = view.members.map((member) =>
    columns.map((column) => printableName(column.text(member, view))),
  );
  return `${drawTable({ header, rows })}Revision ${view.revision}\n\n${problemText(findingsOf(view))}`;
}

/** Formats the findings and their advice for people. */
export function problemText(findings: readonly Finding[]): string {
  const lines = findings.flatMap((one) => [`! ${one.text}`, ...detailsOf(one).map((line) => `  ${line}`)]);
  return (
    lines.map((line) => `${escapeControls(line)}\n`).join("") || "All members answer. Nothing is wrong.\n"
  );
}
