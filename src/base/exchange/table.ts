/**
 * Tables for spreadsheets (RFC 4180), with a mark by which Excel knows UTF-8. Excel saves with semicolons or tabs in some countries, so a
 * table may come back with those.
 */

export const tableMark = "\ufeff";

/** Many readers of tab-separated files know no quotation marks, so there only the cells that need them get them. */
export function tableRow(cells: readonly string[], separator: string): string {
  const written = cells.map((cell) =>
    separator === "\t" && !/^\s|["\t\r\n]/.test(cell) ? cell : `"${cell.replaceAll('"', '""')}"`,
  );
  return written.join(separator);
}

interface TableDialect {
  /** The character between the cells. */
  readonly separator: string;
  /** True if spaces around a cell are layout, as in "key, value". In RFC 4180 they belong to the cell. */
  readonly isPadded: boolean;
}

/** "blank": only separators and unquoted spaces. "open": a quoted cell continues in the next line. */
type TableLine = readonly string[] | "blank" | "open" | "invalid";

/** Reads a table line by line. */
export class TableReader {
  private cells: string[] = [];
  private isBlank = true;
  /** What an open cell has so far. */
  private quoted: string | undefined;

  constructor(private readonly dialect: TableDialect) {}

  /** `line` has no line feed, but may end with a carriage return. Returns the cells of the row that it completes. */
  read(line: string): TableLine {
    const { separator, isPadded } = this.dialect;
    const end = line.endsWith("\r") ? line.length - 1 : line.length;
    for (let at = 0; ; at++) {
      if (this.quoted === undefined) at = this.afterPadding(line, at);
      if (this.quoted === undefined && line[at] !== '"') {
        const next = line.indexOf(separator, at);
        const plain = line.slice(at, next < 0 ? end : next);
        if (plain.includes("\r")) return "invalid";
        this.add(isPadded ? plain.trimEnd() : plain, plain.trim() === "");
        at += plain.length;
      } else {
        if (this.quoted === undefined) at++;
        const close = closingQuote(line, at);
        const text = (this.quoted ?? "") + (close < 0 ? `${line.slice(at)}\n` : line.slice(at, close));
        this.quoted = close < 0 ? text : undefined;
        if (close < 0) return "open";
        this.add(text.replaceAll('""', '"'), text === "");
        at = this.afterPadding(line, close + 1);
      }
      if (at >= end) return this.takeRow();
      if (line[at] !== separator) return "invalid";
    }
  }

  private afterPadding(line: string, start: number): number {
    let at = start;
    while (this.dialect.isPadded && line[at] === " ") at++;
    return at;
  }

  private add(cell: string, isBlank: boolean): void {
    this.cells.push(cell);
    this.isBlank &&= isBlank;
  }

  private takeRow(): TableLine {
    const row = this.isBlank ? "blank" : this.cells;
    this.cells = [];
    this.isBlank = true;
    return row;
  }
}

/** Two quotation marks stand for one. */
function closingQuote(line: string, start: number): number {
  let at = line.indexOf('"', start);
  while (at >= 0 && line[at + 1] === '"') at = line.indexOf('"', at + 2);
  return at;
}
