/**
 * The files that the page exports and imports: one JSON object a line, with the key and the value as text, or as base64 where
 * they are none. Or a table for spreadsheets (table-file.ts).
 */
import { fromBase64, readableText, toBase64, utf8 } from "../api/bytes.js";
import { type TableDialect, tableRow, tableRows } from "../table-file.js";

export interface ExchangedPair {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

export function toLine({ key, value }: ExchangedPair): string {
  const keyText = readableText(key);
  const valueText = readableText(value);
  return JSON.stringify({
    ...(keyText === undefined ? { keyBase64: toBase64(key) } : { key: keyText }),
    ...(valueText === undefined ? { valueBase64: toBase64(value) } : { value: valueText }),
  });
}

/**
 * The text of a file, in UTF-8 or with the mark of UTF-16 that Windows writes. Throws an Error for another encoding: nothing says which
 * one it is, and a wrong guess would write wrong keys.
 */
export function textOf(file: Uint8Array): string {
  const mark = file[0]! * 256 + file[1]!;
  if (mark === 0xfffe) return new TextDecoder("utf-16le").decode(file);
  if (mark === 0xfeff) return new TextDecoder("utf-16be").decode(file);
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(file);
  } catch {
    throw new Error(
      "The file is not encoded as UTF-8. Open it in your editor, save it as UTF-8, and import it again.",
    );
  }
}

/** The pairs of a file that this page has saved, in either format. Throws an Error that says what is wrong, and where. */
export function fromLines(text: string): readonly ExchangedPair[] {
  const content = text.replace(/^\ufeff/, "");
  const [, withSpaces, separator] = tableHeader.exec(content.trimStart()) ?? [];
  if (separator !== undefined) return fromTable(content, { separator, isPadded: withSpaces !== separator });
  const start = content.trimStart()[0];
  if (start !== undefined && start !== "{")
    throw new Error(
      `${start === "[" ? "This is a JSON array" : "This is neither JSON nor a table of keys"}. ${wanted}`,
    );
  return content
    .split(/\r?\n/)
    .map((line, at) => ({ line: line.trim(), number: at + 1 }))
    .filter(({ line }) => line !== "")
    .map(({ line, number }) => {
      try {
        return fromLine(line);
      } catch (error) {
        throw new Error(`Line ${number}: ${(error as Error).message}`);
      }
    });
}

/** Spreadsheets save empty columns after the used ones. */
const tableHeader = /^"?key"?( *([,;\t]) *)"?value"?(?:[ \t,;]|"")*(?:\r?\n|$)/i;

const wanted =
  'A file to import has one JSON object a line, such as {"key":"a","value":"1"}, or is a table with the columns key and value.';

function fromLine(line: string): ExchangedPair {
  let object: Readonly<Record<string, unknown>>;
  try {
    object = JSON.parse(line);
  } catch {
    throw new Error(`this is no complete JSON object. ${wanted}`);
  }
  const { key, keyBase64, value, valueBase64 } = object;
  const pair = { key: bytesOf("key", key, keyBase64), value: bytesOf("value", value, valueBase64) };
  if (pair.key.length === 0) throw new Error("it has no key");
  return pair;
}

function fromTable(text: string, dialect: TableDialect): readonly ExchangedPair[] {
  // The header is blanked, not removed, so that errors have the file's line numbers.
  const rows = tableRows(text.replace(/\S.*/, ""), dialect);
  return rows.map(({ cells, line }) => {
    const [key = "", value = ""] = cells;
    if (cells.slice(2).some((cell) => cell.trim() !== ""))
      throw new Error(`Line ${line}: it has ${cells.length} cells, not a key and a value`);
    if (key === "") throw new Error(`Line ${line}: it has no key`);
    try {
      return { key: cellBytes(key), value: cellBytes(value) };
    } catch {
      throw new Error(`Line ${line}: what follows "${bytesMark}" is no base64`);
    }
  });
}

/** Before the bytes of a cell that are no text. */
const bytesMark = "base64:";

function cellBytes(cell: string): Uint8Array {
  return cell.startsWith(bytesMark) ? fromBase64(cell.slice(bytesMark.length)) : utf8(cell);
}

/** A row of a table for spreadsheets. */
export function toRow({ key, value }: ExchangedPair): string {
  return tableRow(
    [key, value].map((bytes) => {
      const text = readableText(bytes);
      return text === undefined || text.startsWith(bytesMark) ? `${bytesMark}${toBase64(bytes)}` : text;
    }),
  );
}

function bytesOf(name: string, text: unknown, base64: unknown): Uint8Array {
  if (typeof base64 === "string") return fromBase64(base64);
  if (typeof text === "string") return utf8(text);
  if (text === undefined) throw new Error(`it has no ${name}`);
  const shown = JSON.stringify(text);
  throw new Error(`the ${name} must be a text in quotation marks: ${JSON.stringify(shown)}, not ${shown}`);
}
