/** Compresses an export, and decompresses the input of an import, part by part. */
import { pipeline } from "node:stream";
import { createGunzip, createGzip } from "node:zlib";
import { concatBytes, emptyBytes } from "../../base/bytes.js";
import { FormatError } from "../../base/exchange/format.js";
import { damagedGzipText, gzipSignatureBytes, isGzip } from "../../base/exchange/signatures.js";

/** Errors: those of `parts`. */
export function gzipParts(parts: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  // The returned stream reports each error to its reader.
  return pipeline(parts, createGzip(), () => {});
}

/** The content decides: a pipe has no name, and a file named .gz may be plain. Errors: FormatError, and those of `parts`. */
export async function* gunzipIfCompressed(parts: AsyncGenerator<Uint8Array>): AsyncGenerator<Uint8Array> {
  let start: Uint8Array = emptyBytes;
  while (start.length < gzipSignatureBytes) {
    const part = await parts.next();
    if (part.done === true) break;
    start = concatBytes([start, part.value]);
  }
  let readBytes = start.length;
  async function* whole(): AsyncGenerator<Uint8Array> {
    yield start;
    for await (const part of parts) {
      readBytes += part.length;
      yield part;
    }
  }
  if (!isGzip(start)) return yield* whole();
  try {
    const gunzip = createGunzip();
    yield* pipeline(whole(), gunzip, () => {});
    // zlib stops at a zero byte after a member, and would drop all later ones.
    if (gunzip.bytesWritten < readBytes) throw new FormatError(`${damagedGzipText}: zeros follow its data`);
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    throw String(code).startsWith("Z_") ? new FormatError(`${damagedGzipText}: ${message}`) : error;
  }
}
