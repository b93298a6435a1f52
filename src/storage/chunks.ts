/** Long streams of bytes in chunks. */
import { createHash } from "node:crypto";
import { concatBytes, emptyBytes } from "../base/bytes.js";
import type { BufferPool } from "../memory/port.js";

/** Cuts bytes into chunks of one size. The receiver may keep a chunk, so each has its own memory, which it may give back to the pool. */
export class Chunks {
  private readonly full: Uint8Array[] = [];
  private chunk: Uint8Array;
  private used = 0;

  constructor(
    private readonly chunkBytes: number,
    private readonly pool: BufferPool,
  ) {
    this.chunk = this.newChunk();
  }

  add(bytes: Uint8Array): void {
    for (let from = 0; from < bytes.length;) {
      const count = Math.min(bytes.length - from, this.chunkBytes - this.used);
      this.chunk.set(bytes.subarray(from, from + count), this.used);
      this.used += count;
      from += count;
      if (this.used < this.chunkBytes) continue;
      this.full.push(this.chunk);
      this.chunk = this.newChunk();
      this.used = 0;
    }
  }

  takeFull(): readonly Uint8Array[] {
    return this.full.splice(0);
  }

  takeAll(): readonly Uint8Array[] {
    return this.used > 0 ? [...this.takeFull(), this.chunk.subarray(0, this.used)] : this.takeFull();
  }

  private newChunk(): Uint8Array {
    return this.pool.take(this.chunkBytes).subarray(0, this.chunkBytes);
  }
}

/** The same chunks, and then the SHA-256 of all. */
export async function* withHash(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const hash = createHash("sha256");
  for await (const chunk of chunks) {
    hash.update(chunk);
    yield chunk;
  }
  yield hash.digest();
}

/** Reads exact numbers of bytes from chunks of any size. */
export class ByteSource {
  private readonly chunks: AsyncIterator<Uint8Array>;
  private chunk = emptyBytes;

  constructor(
    chunks: AsyncIterable<Uint8Array>,
    private readonly endsEarly: () => Error,
  ) {
    this.chunks = chunks[Symbol.asyncIterator]();
  }

  /** The next `count` bytes. They may share memory with a chunk. */
  async take(count: number): Promise<Uint8Array> {
    const parts: Uint8Array[] = [];
    for (let missing = count; missing > 0;) {
      while (this.chunk.length === 0) {
        const next = await this.chunks.next();
        if (next.done === true) throw this.endsEarly();
        this.chunk = next.value;
      }
      const part = this.chunk.subarray(0, missing);
      this.chunk = this.chunk.subarray(part.length);
      missing -= part.length;
      parts.push(part);
    }
    return parts.length === 1 ? parts[0]! : concatBytes(parts);
  }

  /** Everything that follows. */
  async *rest(): AsyncGenerator<Uint8Array> {
    if (this.chunk.length > 0) yield this.chunk;
    yield* { [Symbol.asyncIterator]: () => this.chunks };
  }

  /** Ends the stream early, so that the sender can stop. */
  async stop(): Promise<void> {
    await this.chunks.return?.();
  }
}
