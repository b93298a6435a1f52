/**
 * The lines of format.ts as rows of a table. A table needs the columns key and value. That of `quorate export` has two more, so that it
 * says all that the JSON lines do:
 *
 *     key,value,lease,export
 *     "","app/","","begin"
 *     "app/a","1","",""
 *     "app/b","base64:/w==","694d7b2c1f0e3a05",""
 *     "","","","end"
 */
import { base64Text, utf8Bytes } from "../bytes.js";
import { readableText } from "../text/readable-text.js";
import {
  type ExchangedPair,
  type ExportFormat,
  FormatError,
  fromBase64,
  type Line,
  leaseOf,
  leaseText,
} from "./format.js";
import { otherPairText } from "./other-formats.js";
import { TableReader, tableMark, tableRow } from "./table.js";

/** Before the bytes of a cell that are no text. */
const bytesMark = "base64:";
const columnNames = ["key", "value", "lease", "export"] as const;

export const headerRow = `${tableMark}key,value`;

/** A row below `headerRow`. It has no lease. */
export function toRow({ key, value }: ExchangedPair): string {
  return tableRow([cellOf(key), cellOf(value)], ",");
}

export function tableFormat(separator: string): ExportFormat {
  const row = (...cells: readonly string[]): string => tableRow(cells, separator);
  return {
    begin: (prefix) => `${tableMark}${columnNames.join(separator)}\n${row("", cellOf(prefix), "", "begin")}`,
    pair: ({ key, value, lease }) =>
      row(cellOf(key), cellOf(value), lease === 0n ? "" : leaseText(lease), ""),
    end: row("", "", "", "end"),
  };
}

function cellOf(bytes: Uint8Array): string {
  const text = readableText(bytes);
  return text === undefined || text.startsWith(bytesMark) ? `${bytesMark}${base64Text(bytes)}` : text;
}

function cellBytes(cell: string): Uint8Array {
  if (!cell.startsWith(bytesMark)) return utf8Bytes(cell);
  return fromBase64(cell.slice(bytesMark.length), `what follows "${bytesMark}"`);
}

const quoteAdvice = "put a cell that contains the separator in quotation marks";

export const openCellText = "a cell does not end, or has text after its quotation mark";

/** The separator that a line such as "sep=;" names for Excel. Undefined for any other line. */
export function namedSeparator(line: string): string | undefined {
  return /^"?sep=([^"\r])"?[,;\s]*$/i.exec(line)?.[1];
}

/** Reads the rows below a header. Other columns than those of `columnNames` are ignored, as other fields of JSON are. */
export class RowReader {
  private constructor(
    private readonly table: TableReader,
    /** In lower case. */
    private readonly names: readonly string[],
    /** The cells of the header, with the empty ones at its end. */
    private readonly width: number,
  ) {}

  /** Undefined if the line is no header with the columns key and value. `named`: see `namedSeparator`. Errors: FormatError. */
  static below(line: string, named: string | undefined): RowReader | undefined {
    const header = line.replace(/^[^\S\t]+/, "").replace(/(?<![,;\s])[,;\s]+$/, "");
    const separator = named ?? /^(?:"[^"]*" *|[^,;\t"]*)([,;\t])/.exec(header)?.[1];
    if (separator === undefined) return undefined;
    const cells = new TableReader({ separator, isPadded: true }).read(header);
    if (typeof cells === "string") return undefined;
    // Spreadsheets save empty columns after the used ones.
    const used = cells.slice(0, cells.findLastIndex((cell) => cell !== "") + 1);
    const names = used.map((cell) => cell.toLowerCase());
    if (!names.includes("key") || !names.includes("value")) return undefined;
    const twice = columnNames.find((name) => names.indexOf(name) !== names.lastIndexOf(name));
    const refusal = twice === undefined ? otherPairText(cells) : `the table has two columns named ${twice}`;
    if (refusal !== undefined) throw new FormatError(refusal);
    // A converted export has empty cells in key or value where these columns have the data.
    if (names.includes("keybase64") || names.includes("valuebase64"))
      throw new FormatError(
        `a table has no columns for base64. Put it in key or value, after "${bytesMark}"`,
      );
    const at = header.indexOf(separator);
    const isPadded = header[at - 1] === " " || header[at + 1] === " ";
    const width = cells.length + line.slice(line.indexOf(header) + header.length).split(separator).length - 1;
    return new RowReader(new TableReader({ separator, isPadded }), names, width);
  }

  /** Undefined for a blank row. "open": the row continues in the next line. Errors: FormatError. */
  read(line: string): Line | "open" | undefined {
    const row = this.table.read(line);
    if (row === "invalid") throw new FormatError(openCellText);
    if (row === "blank") return undefined;
    return row === "open" ? row : this.lineOf(row);
  }

  private lineOf(cells: readonly string[]): Line {
    const { names } = this;
    const cell = (name: (typeof columnNames)[number]): string | undefined => cells[names.indexOf(name)];
    const [key, value] = [cell("key"), cell("value")];
    const count = cells.length === 1 ? "one cell" : `${cells.length} cells`;
    const counts = `it has ${count}, and the header has ${names.length}`;
    if (key === undefined || value === undefined)
      throw new FormatError(`${counts}. An empty value needs its separator too`);
    // Text in an unexpected cell may be the rest of a value. Only pandas' index, in the first columns, needs no name.
    const others = cells.flatMap((text, at) =>
      text.trim() === "" || ["key", "value"].includes(names[at]!) ? [] : at,
    );
    if (others.some((at) => at >= names.length))
      throw new FormatError(`${counts}. Name each column, and ${quoteAdvice}`);
    const isUneven = cells.length < names.length || cells.length > this.width;
    if (isUneven && others.some((at) => at > names.indexOf("value")))
      throw new FormatError(`${counts}. Give it a cell for each column, and ${quoteAdvice}`);
    const stray = others.find(
      (at) => (names[at] === "" && at > names.findIndex(Boolean)) || (names[at] === "export" && key !== ""),
    );
    if (stray !== undefined)
      throw new FormatError(`its cell ${stray + 1} should be empty. Name each column, and ${quoteAdvice}`);
    if (key === "" && cell("export") === "begin") return { kind: "begin", prefix: cellBytes(value) };
    if (key === "" && cell("export") === "end") return { kind: "end" };
    const pair = { key: cellBytes(key), value: cellBytes(value), lease: leaseOf(cell("lease")?.trim() || 0) };
    if (pair.key.length === 0) throw new FormatError("it has no key");
    return { kind: "pair", pair };
  }
}
