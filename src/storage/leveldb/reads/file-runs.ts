/** Joins the reads of parts that are close to each other in a file. */
import { limits } from "../../../base/limits.js";
import type { BlockLocation } from "../keys.js";

export interface FilePart {
  readonly location: BlockLocation;
  readonly sizeBytes: number;
}

/** One read. It fills the shared buffer of all runs from `start` on. */
interface FileRun<Part> {
  readonly location: BlockLocation;
  readonly start: number;
  readonly parts: Part[];
  sizeBytes: number;
}

/** Returns the runs in disk order, and the size of their buffer. Gaps take at most as much of it as the parts. Parts are joined up to `runBytesMax`. */
export function fileRuns<Part extends FilePart>(
  parts: readonly Part[],
  runBytesMax = Number.POSITIVE_INFINITY,
): { readonly runs: readonly FileRun<Part>[]; readonly bytes: number } {
  const sorted = [...parts].sort(
    ({ location: a }, { location: b }) => a.file - b.file || a.offset - b.offset,
  );
  const runs: FileRun<Part>[] = [];
  let bytes = 0;
  for (const part of sorted) {
    const { location, sizeBytes } = part;
    const last = runs.at(-1);
    const gap =
      last?.location.file === location.file ? location.offset - last.location.offset - last.sizeBytes : -1;
    const isClose = gap >= 0 && gap <= Math.min(sizeBytes, limits.readGapBytesMax);
    if (last === undefined || !isClose || last.sizeBytes + gap + sizeBytes > runBytesMax) {
      runs.push({ location, start: bytes, parts: [part], sizeBytes });
      bytes += sizeBytes;
    } else {
      last.parts.push(part);
      last.sizeBytes += gap + sizeBytes;
      bytes += gap + sizeBytes;
    }
  }
  return { runs, bytes };
}

/** The memory that `run` fills. */
export function targetOf({ start, sizeBytes }: FileRun<FilePart>, buffer: Uint8Array): Uint8Array {
  return buffer.subarray(start, start + sizeBytes);
}

/** A part in what its run has read. It is too short if the file was. */
export function partIn(
  read: Uint8Array,
  run: FileRun<FilePart>,
  { location, sizeBytes }: FilePart,
): Uint8Array {
  const start = location.offset - run.location.offset;
  return read.subarray(start, start + sizeBytes);
}
