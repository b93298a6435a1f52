/** Standard output, for which long output is produced only as fast as the reader takes it. */
import type { Writable } from "node:stream";

export type Chunk = string | Uint8Array;

/** After an error of the stream nothing more is written, and `drained` does not resolve: the stream's listener must end the process. */
export class StandardOutput {
  /** The output that has not been passed to the stream, the oldest first. */
  private readonly waiting: Iterator<Chunk>[] = [];
  private writesInFlight = 0;
  private idle: PromiseWithResolvers<void> | undefined;

  constructor(private readonly stream: Writable) {}

  write(chunk: Chunk): void {
    if (this.waiting.length > 0) this.waiting.push([chunk].values());
    else this.send(chunk);
  }

  /** Takes each chunk only when the system has the one before, so they may share their memory. */
  writeChunks(chunks: Iterable<Chunk>): void {
    this.waiting.push(chunks[Symbol.iterator]());
    this.advance();
  }

  /** Resolves when the system has all output so far. */
  async drained(): Promise<void> {
    if (this.waiting.length === 0 && this.writesInFlight === 0) return;
    this.idle ??= Promise.withResolvers();
    await this.idle.promise;
  }

  /** A file or a terminal takes each chunk at once. Its output is then complete before a later line on standard error. */
  private advance(): void {
    const { waiting, stream } = this;
    while (waiting.length > 0 && stream.writableLength === 0 && stream.errored === null) {
      const next = waiting[0]!.next();
      if (next.done === true) waiting.shift();
      else this.send(next.value);
    }
  }

  private send(chunk: Chunk): void {
    this.writesInFlight++;
    this.stream.write(chunk, this.onWritten);
  }

  private readonly onWritten = (error: Error | null | undefined): void => {
    if (error || --this.writesInFlight > 0) return;
    this.advance();
    if (this.writesInFlight > 0 || this.waiting.length > 0) return;
    this.idle?.resolve();
    this.idle = undefined;
  };
}
