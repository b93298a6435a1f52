/**
 * Reads a segment of the archived log record by record. Whoever follows a segment that grows opens it for each look, and continues where the last
 * one ended: tools such as rsync replace a copy by a new file, and a network file system looks for new bytes when a file is opened.
 */

import { allocateBytes, emptyBytes } from "../../../base/bytes.js";
import { crc32c } from "../../../base/crc32c.js";
import { ProtoError } from "../../../base/protobuf/protowire.js";
import type { ReadableFile } from "./backup-disk.js";
import {
  type Batch,
  decodeBatch,
  decodeFileHead,
  decodeHead,
  decodeRecordHead,
  fileHeadBytes,
  formatVersion,
  recordHeadBytes,
  type SegmentHead,
} from "./segment-format.js";

/** A part of a file, from a record that cannot be read to the end that the file had then. */
interface UnreadRest {
  readonly at: number;
  readonly sizeBytes: number;
}

/** The rest of a segment cannot be read. `Archive.damageOf` tells whether that is a torn end, which is normal after a crash. */
export class TruncatedSegment extends Error {
  override readonly name = "TruncatedSegment";

  /** `rest`: undefined for an object, and for a file that has got shorter meanwhile. */
  constructor(
    message: string,
    readonly rest?: UnreadRest,
  ) {
    super(message);
  }
}

/**
 * True if the end of a segment is being written or copied, or was cut by a crash, and if the file is away for a moment: some tools remove the
 * old copy before they name the new one.
 */
export function isUnfinished(error: unknown): boolean {
  return (
    error instanceof TruncatedSegment || ["ENOENT", "ESTALE"].includes((error as NodeJS.ErrnoException).code!)
  );
}

/**
 * True if this one file or object cannot be read, while others may: it is in an archival storage class, its KMS key is retired, or it
 * has other permissions or a bad sector. An outage of the location has other errors.
 */
export function isUnreadable(error: unknown): error is Error {
  const { code = "" } = error as NodeJS.ErrnoException;
  return /^(InvalidObjectState|AccessDenied|KMS\..*|EACCES|EIO)$/i.test(code);
}

/** Most records are small, and each read is a job in the thread pool. */
const readAheadBytes = 64 * 1024;

type ReadBytes = (at: number, length: number) => Promise<Uint8Array>;

/** Up to where a segment was read. It names the last record, because the file may be replaced by one with other records. */
export interface SegmentPosition {
  readonly recordAt: number;
  readonly checksum: number;
  /** The end of the record. */
  readonly at: number;
}

export class SegmentReader implements AsyncDisposable {
  private constructor(
    readonly head: SegmentHead,
    private readonly file: ReadableFile,
    private read: SegmentPosition,
    private readonly sizeBytes: number,
    private readonly path: string,
  ) {}

  /** Takes over `file`. Errors: TruncatedSegment, also if a newer release has written the file; those of the system. */
  static async open(path: string, file: ReadableFile): Promise<SegmentReader> {
    try {
      const { size } = await file.stat();
      const version = size < fileHeadBytes ? undefined : decodeFileHead(await readAt(file, 0, fileHeadBytes));
      const rest = { at: 0, sizeBytes: size };
      if (version === undefined)
        throw new TruncatedSegment(`${path} is not a log of quorate, or is truncated`, rest);
      if (version > formatVersion) {
        const text = `${path} has format ${version}, and this release reads formats up to ${formatVersion}`;
        throw new TruncatedSegment(`${text}: it is damaged, or needs the release that wrote it`, rest);
      }
      const { content, position } = await readRecord(
        (at, length) => readAt(file, at, length),
        fileHeadBytes,
        size,
        path,
      );
      const head = decoded(decodeHead, content, path, { ...rest, at: fileHeadBytes });
      return new SegmentReader(head, file, position, size, path);
    } catch (error) {
      await file.close();
      throw error;
    }
  }

  /** The position after the last batch. */
  get position(): SegmentPosition {
    return this.read;
  }

  /**
   * Continues at the position of an earlier reader. False: there are other records now, and this reader begins with the first one. Errors: TruncatedSegment
   * if the file has got shorter, because it is being written again.
   */
  async goOn(position: SegmentPosition): Promise<boolean> {
    if (position.at > this.sizeBytes)
      throw new TruncatedSegment(`${this.path} ends before byte ${position.at}`);
    const { length, checksum } = decodeRecordHead(
      await readAt(this.file, position.recordAt, recordHeadBytes),
    );
    if (checksum !== position.checksum || position.recordAt + recordHeadBytes + length !== position.at)
      return false;
    this.read = position;
    return true;
  }

  /** Errors: TruncatedSegment, and those of the system. */
  async *batches(): AsyncGenerator<Batch> {
    const read = readingAhead(this.file, this.sizeBytes);
    while (this.read.at < this.sizeBytes) {
      const { content, position } = await readRecord(read, this.read.at, this.sizeBytes, this.path);
      this.read = position;
      yield decoded(decodeBatch, content, this.path, { at: position.recordAt, sizeBytes: this.sizeBytes });
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.file.close();
  }
}

/** Returns a reader with a read-ahead buffer. It must be called with ascending positions. */
function readingAhead(file: ReadableFile, sizeBytes: number): ReadBytes {
  let ahead = { at: 0, bytes: emptyBytes };
  return async (at, length) => {
    if (at + length > ahead.at + ahead.bytes.length)
      ahead = { at, bytes: await readAt(file, at, Math.min(length + readAheadBytes, sizeBytes - at)) };
    return ahead.bytes.subarray(at - ahead.at, at - ahead.at + length);
  };
}

async function readRecord(
  read: ReadBytes,
  at: number,
  sizeBytes: number,
  path: string,
): Promise<{ readonly content: Uint8Array; readonly position: SegmentPosition }> {
  const start = at + recordHeadBytes;
  const failure = (): Error =>
    new TruncatedSegment(`${path} is damaged or truncated at byte ${at} of ${sizeBytes}`, { at, sizeBytes });
  if (start > sizeBytes) throw failure();
  const { length, checksum } = decodeRecordHead(await read(at, recordHeadBytes));
  // Some tools give a copy its size first. No record is empty, but zeros would look like one.
  if (length === 0 || start + length > sizeBytes) throw failure();
  const content = await read(start, length);
  if (crc32c(content) !== checksum) throw failure();
  return { content, position: { recordAt: at, checksum, at: start + length } };
}

function decoded<Content>(
  decode: (bytes: Uint8Array) => Content,
  content: Uint8Array,
  path: string,
  rest: UnreadRest,
): Content {
  try {
    return decode(content);
  } catch (error) {
    if (error instanceof ProtoError)
      throw new TruncatedSegment(`${path} has a malformed record: ${error.message}`, rest);
    throw error;
  }
}

/** Errors: TruncatedSegment, and those of the system. */
export async function readAt(file: ReadableFile, position: number, length: number): Promise<Uint8Array> {
  const bytes = allocateBytes(length);
  for (let read = 0; read < length;) {
    const { bytesRead } = await file.read(bytes, read, length - read, position + read);
    if (bytesRead === 0) throw new TruncatedSegment(`a file ends before byte ${position + length}`);
    read += bytesRead;
  }
  return bytes;
}
