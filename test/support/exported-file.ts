import { exportText } from "../../src/base/exchange/export-text.js";
import type { ExchangedPair, ExportFormat } from "../../src/base/exchange/format.js";

/** The file that an export of these pairs writes. */
export async function exportedFile(
  format: ExportFormat,
  prefix: string,
  pairs: readonly ExchangedPair[],
): Promise<Buffer> {
  let text = "";
  for await (const part of exportText(format, Buffer.from(prefix), [pairs])) text += part;
  return Buffer.from(text);
}
