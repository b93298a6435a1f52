/**
 * Tables for spreadsheets (RFC 4180), with a mark by which Excel knows UTF-8. A cell that would be taken for a formula begins with an
 * apostrophe. Excel saves with semicolons or tabs in some countries, so a table may come back with those.
 */

export const tableMark = "\ufeff";
const formula = /^'*[=+\-@\t\r]/;

export function tableRow(cells: readonly string[]): string {
  return cells.map((text) => `"${(formula.test(text) ? `'${text}` : text).replaceAll('"', '""')}"`).join(",");
}

export interface TableRow {
  readonly cells: readonly string[];
  /** In the file. A cell can have several lines. */
  readonly line: number;
}

/** `separator`: between the cells. Leaves out rows that have only separators and unquoted spaces. Throws an Error for a cell that does not end. */
export function tableRows(text: string, separator: string): readonly TableRow[] {
  const rows: TableRow[] = [];
  let cells: string[] = [];
  let [line, rowLine] = [1, 1];
  let isBlank = true;
  const cell = new RegExp(
    `(?:"((?:[^"]|"")*)"|([^"${separator}\\r\\n][^${separator}\\r\\n]*)?)(${separator}|\\r?\\n|$)`,
    "y",
  );
  while (cell.lastIndex < text.length || cells.length > 0) {
    const found = cell.exec(text);
    if (found === null)
      throw new Error(`Line ${line}: a cell does not end, or has text behind its quotation mark`);
    const [whole, quoted, plain = "", end] = found;
    const value = quoted?.replaceAll('""', '"') ?? plain;
    cells.push(/^'/.test(value) && formula.test(value) ? value.slice(1) : value);
    line += whole.split("\n").length - 1;
    isBlank &&= (quoted ?? plain.trim()) === "";
    if (end === separator) continue;
    if (!isBlank) rows.push({ cells, line: rowLine });
    cells = [];
    isBlank = true;
    rowLine = line;
  }
  return rows;
}
