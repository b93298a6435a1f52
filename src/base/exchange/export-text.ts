/** Writes an export, for the command and the dashboard. */
import { Checksum } from "./checksum.js";
import type { ExchangedPair, ExportFormat } from "./format.js";

/** Yields whole lines. `prefix`: undefined for chosen keys. The last line comes only if `pages` ends without an error. Errors: those of `pages`. */
export async function* exportText(
  format: ExportFormat,
  prefix: Uint8Array | undefined,
  pages: AsyncIterable<readonly ExchangedPair[]> | Iterable<readonly ExchangedPair[]>,
): AsyncGenerator<string, void, undefined> {
  const checksum = new Checksum(prefix);
  yield `${format.begin(prefix)}\n`;
  for await (const pairs of pages) {
    for (const pair of pairs) checksum.add(pair);
    if (pairs.length > 0) yield `${pairs.map(format.pair).join("\n")}\n`;
  }
  yield `${format.end(checksum.text)}\n`;
}
