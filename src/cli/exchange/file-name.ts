/** The format that the name of an export's file asks for. */
import { extname } from "node:path";
import { type ExportFormat, jsonFormat } from "../../base/exchange/format.js";
import { tableFormat } from "../../base/exchange/rows.js";

const formats = new Map([
  [".jsonl", jsonFormat],
  [".ndjson", jsonFormat],
  [".csv", tableFormat(",")],
  [".tsv", tableFormat("\t")],
]);

interface NamedFormat {
  readonly format: ExportFormat;
  readonly isCompressed: boolean;
  /** A note for the user if the extension suggests another format. It is no error, because an import reads the file under any name. */
  readonly note: string | undefined;
}

export function formatOfName(path: string): NamedFormat {
  const name = path.toLowerCase();
  const isCompressed = extname(name) === ".gz";
  const extension = extname(isCompressed ? name.slice(0, -".gz".length) : name);
  const format = formats.get(extension);
  // A date or a number after the last dot promises nothing.
  const note =
    format === undefined && /^\.\d?[a-z]/.test(extension)
      ? `Note: the format is JSON lines, not ${extension}. Only .csv, .tsv and .gz select another one.`
      : undefined;
  return { format: format ?? jsonFormat, isCompressed, note };
}
