/** Reads the file of an import with the reader of `quorate import`. */
import { FormatError, type Reading } from "../../../src/base/exchange/format.js";
import { type ReadPair, readPairs } from "../../../src/base/exchange/reader.js";
import { damagedGzipText, isGzip } from "../../../src/base/exchange/signatures.js";

/** Errors: FormatError. */
export async function pairsOfFile(file: Blob, reading?: Reading): Promise<readonly ReadPair[]> {
  return readPairs(await contentOf(file), reading);
}

async function contentOf(file: Blob): Promise<Uint8Array> {
  const bytes = new Uint8Array(await file.arrayBuffer());
  if (!isGzip(bytes)) return bytes;
  try {
    const plain = file.stream().pipeThrough(new DecompressionStream("gzip"));
    return new Uint8Array(await new Response(plain).arrayBuffer());
  } catch {
    throw new FormatError(`${damagedGzipText}, or joins several files, which a browser cannot read`);
  }
}
