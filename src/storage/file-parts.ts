/**
 * A file made of parts, such as encoded messages. A reader finds a cut or altered file, and never gets a damaged part. All numbers
 * are little-endian:
 *
 *   part   u32 length   u32 checksum   content
 *
 * The checksum is the CRC32C of the length and the content. It continues from that of the part before, so it also finds a part that is
 * missing, or that was left there by an earlier write.
 */
import { type FileHandle, open } from "node:fs/promises";
import { assert } from "../base/assert.js";
import { allocateBytes, viewOf } from "../base/bytes.js";
import { crc32c } from "../base/crc32c.js";
import { ByteSource } from "./chunks.js";
import { writeParts } from "./write-parts.js";

const headBytes = 8;
/** Each read goes to another thread, which costs as much as copying some hundred KB. */
const readBytes = 1024 * 1024;

/** A file of parts was cut or altered. */
class DamagedParts extends Error {
  override readonly name = "DamagedParts";
}

/** A log of parts that is read while it grows. It is not synced, because only the process that writes it reads it. */
export class PartLog implements AsyncDisposable {
  private isAppending = false;
  private readTo = start;
  private end = start;

  private constructor(
    private readonly path: string,
    private readonly file: FileHandle,
  ) {}

  /** Creates an empty log. Errors: those of the system. */
  static async open(path: string): Promise<PartLog> {
    // Not "a+", which ignores the position of a write.
    return new PartLog(path, await open(path, "w+", 0o600));
  }

  /** Call it again only when the last call has ended. Errors: those of the system. Then the log is as before. */
  async append(parts: readonly Uint8Array[]): Promise<void> {
    assert(!this.isAppending, "one call at a time appends to a log of parts");
    this.isAppending = true;
    let end = this.end;
    const written: Uint8Array[] = [];
    for (const part of parts) {
      const [head, next] = headOf(part, end);
      written.push(head, part);
      end = next;
    }
    try {
      await writeParts(this.file.fd, written, this.end.at);
      this.end = end;
    } catch (error) {
      await this.file.truncate(this.end.at).catch(() => {});
      throw error;
    } finally {
      this.isAppending = false;
    }
  }

  /**
   * All parts that are there, also those that are appended meanwhile. The next call continues where this one ended. A part whose reader has
   * left the loop comes again. Errors: those of the system, and DamagedParts.
   */
  async *parts(): AsyncGenerator<Uint8Array> {
    while (this.readTo.at < this.end.at) {
      const range = { from: this.readTo, to: this.end.at, path: this.path };
      for await (const { content, next } of partsOf(this.file, range)) {
        yield content;
        this.readTo = next;
      }
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.file.close();
  }
}

/** A position between two parts. */
interface Position {
  readonly at: number;
  /** The checksum of everything before this position. */
  readonly checksum: number;
}

const start: Position = { at: 0, checksum: 0 };

interface Range {
  readonly from: Position;
  readonly to: number;
  /** The file's path, for error messages. */
  readonly path: string;
}

interface FoundPart {
  /** It may share memory with other parts. */
  readonly content: Uint8Array;
  readonly next: Position;
}

/** Errors: those of the system, and DamagedParts. */
async function* partsOf(file: FileHandle, { from, to, path }: Range): AsyncGenerator<FoundPart> {
  let position = from;
  const damage = (): Error =>
    new DamagedParts(`${path} is damaged or truncated at byte ${position.at} of ${to}`);
  const source = new ByteSource(chunksOf(file, from.at, to), damage);
  while (position.at < to) {
    const head = await source.take(headBytes);
    const [length, checksum] = [viewOf(head).getUint32(0, true), viewOf(head).getUint32(4, true)];
    // Before memory is allocated for a length that is damaged.
    if (position.at + headBytes + length > to) throw damage();
    const content = await source.take(length);
    const next = positionAfter(position, head, content);
    if (next.checksum !== checksum) throw damage();
    yield { content, next };
    position = next;
  }
}

/** Each chunk has its own memory, because the parts in it may be kept. */
async function* chunksOf(file: FileHandle, from: number, to: number): AsyncGenerator<Uint8Array> {
  for (let at = from; at < to;) {
    const chunk = allocateBytes(Math.min(readBytes, to - at));
    const { bytesRead } = await file.read(chunk, 0, chunk.length, at);
    if (bytesRead === 0) return;
    yield chunk.subarray(0, bytesRead);
    at += bytesRead;
  }
}

function headOf(part: Uint8Array, position: Position): readonly [head: Uint8Array, next: Position] {
  assert(part.length < 2 ** 32, "a part is shorter than 4 GiB");
  const head = allocateBytes(headBytes);
  const view = viewOf(head);
  view.setUint32(0, part.length, true);
  const next = positionAfter(position, head, part);
  view.setUint32(4, next.checksum, true);
  return [head, next];
}

function positionAfter({ at, checksum }: Position, head: Uint8Array, part: Uint8Array): Position {
  const withLength = crc32c(head, checksum, 0, 4);
  return { at: at + headBytes + part.length, checksum: crc32c(part, withLength) };
}
