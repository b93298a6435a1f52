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

export interface TableDialect {
  /** Between the cells. */
  readonly separator: string;
  /** True if spaces around a cell are layout, as in "key, value". In RFC 4180 they belong to the cell. */
  readonly isPadded: boolean;
}

/** Leaves out rows that have only separators and unquoted spaces. Throws an Error for a cell that does not end. */
export function tableRows(text: string, { separator, isPadded }: TableDialect): readonly TableRow[] {
  const rows: TableRow[] = [];
  let cells: string[] = [];
  let [line, rowLine] = [1, 1];
  let isBlank = true;
  const padding = isPadded ? " *(?! )" : "";
  const cell = new RegExp(
    `${padding}(?:"((?:[^"]|"")*)"${padding}|([^"${separator}\\r\\n][^${separator}\\r\\n]*)?)(${separator}|\\r?\\n|$)`,
    "y",
  );
  while (cell.lastIndex < text.length || cells.length > 0) {
    const found = cell.exec(text);
    if (found === null)
      throw new Error(`Line ${line}: a cell does not end, or has text after its quotation mark`);
    const [whole, quoted, plain = "", end] = found;
    const value = quoted?.replaceAll('""', '"') ?? (isPadded ? plain.trimEnd() : plain);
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
