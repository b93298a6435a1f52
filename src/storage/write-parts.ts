/** Writes several buffers one after the other into a file, without joining them first. */
import { writev, writevSync } from "node:fs";
import { open } from "node:fs/promises";
import { promisify } from "node:util";
import { limits } from "../base/limits.js";

const writeOnce = promisify(writev);
/** Chunks in one call of `writev`: IOV_MAX of Linux. */
const partsPerWriteMax = 1_024;

/** Continues after a short write; the next one then returns the error, if there is one. */
export async function writeParts(
  descriptor: number,
  parts: readonly Uint8Array[],
  offsetBytes: number,
): Promise<void> {
  let position = offsetBytes;
  for (let rest = parts; rest.length > 0;) {
    const { bytesWritten } = await writeOnce(descriptor, rest.slice(0, partsPerWriteMax), position);
    position += bytesWritten;
    rest = withoutFirst(rest, bytesWritten);
  }
}

/** The same on the event loop. */
export function writePartsOnLoop(
  descriptor: number,
  parts: readonly Uint8Array[],
  offsetBytes: number,
): void {
  let position = offsetBytes;
  for (let rest = parts; rest.length > 0;) {
    const bytesWritten = writevSync(descriptor, rest.slice(0, partsPerWriteMax), position);
    position += bytesWritten;
    rest = withoutFirst(rest, bytesWritten);
  }
}

/** Saves a stream as a new file, without a sync. Errors: those of the system and of `chunks`. */
export async function saveStream(path: string, chunks: AsyncIterable<Uint8Array>): Promise<void> {
  const file = await open(path, "wx");
  try {
    await writeStream(file.fd, chunks);
  } finally {
    await file.close();
  }
}

/**
 * Writes a stream from the start of a file, in large chunks, while the next one arrives: each write goes to another thread, and on a busy
 * machine that takes milliseconds. Errors: those of the system and of `chunks`.
 */
export async function writeStream(descriptor: number, chunks: AsyncIterable<Uint8Array>): Promise<void> {
  let piece: Uint8Array[] = [];
  let pieceBytes = 0;
  let offsetBytes = 0;
  let writing = Promise.resolve();
  const writePiece = async (): Promise<void> => {
    await writing;
    writing = writeParts(descriptor, piece, offsetBytes);
    // The next chunk, or the end, awaits it.
    writing.catch(() => {});
    offsetBytes += pieceBytes;
    piece = [];
    pieceBytes = 0;
  };
  try {
    for await (const chunk of chunks) {
      piece.push(chunk);
      pieceBytes += chunk.length;
      if (pieceBytes >= limits.savedChunkBytes) await writePiece();
    }
    await writePiece();
  } finally {
    await writing;
  }
}

/** What remains of `parts` after the first `count` bytes. Empty parts at the start are left out. */
function withoutFirst(parts: readonly Uint8Array[], count: number): readonly Uint8Array[] {
  let at = 0;
  let skipped = count;
  while (at < parts.length && skipped >= parts[at]!.length) skipped -= parts[at++]!.length;
  if (at === parts.length) return [];
  return [parts[at]!.subarray(skipped), ...parts.slice(at + 1)];
}
