/** `-w table`: prints a table with borders, centred headings in capitals and right-aligned cells. */
import type { EndpointStatus, Render, Rows } from "./printable.js";
import { rowsOf, shortStatusRows, statusTableRows, withEscapedCells } from "./rows.js";

export const renderTable: Render = (item, _hex, columns) => {
  if (item.kind === "endpointStatus") return [statusTable(item.items, columns)];
  const rows = rowsOf(item);
  return rows && tableLines(rows, false);
};

/** All columns, as in etcdctl, wherever they have room: scripts read them. A narrow terminal gets those that it can show. */
function statusTable(items: readonly EndpointStatus[], columns: number): string {
  const whole = drawTable(statusTableRows(items));
  return whole.indexOf("\n") <= columns ? whole : drawTable(shortStatusRows(items), { foldsTitles: true });
}

/** `foldsTitles`: a title that is much wider than the cells below it continues on the next line. */
export function drawTable(table: Rows, { foldsTitles } = { foldsTitles: false }): string {
  return [...tableLines(table, foldsTitles)].join("");
}

function* tableLines(table: Rows, foldsTitles: boolean): Generator<string> {
  const { header, rows } = withEscapedCells(table);
  const cellWidths = header.map((_, column) =>
    rows.reduce((widest, row) => Math.max(widest, textWidth(row[column]!)), 0),
  );
  const titles = header.map((title, column) => {
    const text = title.replaceAll("_", " ").toUpperCase();
    return foldsTitles ? folded(text, cellWidths[column]! + 1) : [text];
  });
  const widths = titles.map((lines, column) => Math.max(cellWidths[column]!, ...lines.map(textWidth)));
  const rule = (left: string, middle: string, right: string): string =>
    `${left}${widths.map((width) => "─".repeat(width + 2)).join(middle)}${right}\n`;
  const line = (cells: readonly string[], place: (cell: string, width: number) => string): string =>
    `│${cells.map((cell, column) => ` ${place(cell, widths[column]!)} `).join("│")}│\n`;
  yield rule("┌", "┬", "┐");
  const titleLines = Math.max(...titles.map((lines) => lines.length));
  for (let at = 0; at < titleLines; at++) {
    const parts = titles.map((lines) => lines[at] ?? "");
    yield line(parts, centred);
  }
  if (rows.length > 0) yield rule("├", "┼", "┤");
  for (const row of rows) yield line(row, rightAligned);
  yield rule("└", "┴", "┘");
}

/** Breaks a title between words into lines of at most `width`, or of one word. */
function folded(title: string, width: number): readonly string[] {
  const lines: string[] = [];
  for (const word of title.split(" ")) {
    const longer = `${lines.at(-1)} ${word}`;
    if (lines.length > 0 && textWidth(longer) <= width) lines[lines.length - 1] = longer;
    else lines.push(word);
  }
  return lines;
}

/** Returns the width on the screen, with one column per character. */
function textWidth(text: string): number {
  return [...text].length;
}

function centred(text: string, width: number): string {
  const gap = width - textWidth(text);
  const left = Math.floor(gap / 2);
  return " ".repeat(left) + text + " ".repeat(gap - left);
}

function rightAligned(text: string, width: number): string {
  return " ".repeat(width - textWidth(text)) + text;
}
