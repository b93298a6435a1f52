/** The outputs of the log: a standard stream or a file. Files can be rotated by size. */

import { constants, fstatSync, openSync, writeSync } from "node:fs";
import { setTimeout } from "../../base/timers.js";
import type { MemoryShares } from "../../memory/port.js";
import type { LogRotation } from "../flags/config-parts.js";
import { blockUntil, FileOutput, type LogOutput } from "./log-file.js";
import { LogRotator } from "./log-rotation.js";

/** Pause before the next attempt to write to a full pipe. */
const retryMs = 10;

/** `name` is "stderr", "stdout" or the path of a file. The file is created if it does not exist. */
export function openLogOutput(
  name: string,
  rotation: LogRotation | undefined,
  shares: MemoryShares,
): LogOutput {
  const standard = name === "stderr" ? 2 : name === "stdout" ? 1 : undefined;
  const descriptor = standard ?? openSync(name, "a", 0o600);
  if (!fstatSync(descriptor).isFile()) return new StreamOutput(nonBlockingDescriptor(descriptor), shares);
  const rotates = standard === undefined && rotation !== undefined;
  return new FileOutput(descriptor, rotates ? new LogRotator(name, rotation) : undefined, shares);
}

/**
 * Opens a pipe a second time, in non-blocking mode. The original descriptor is not changed, because other processes may
 * share it. Sockets and terminals cannot be opened a second time.
 */
function nonBlockingDescriptor(descriptor: number): number {
  try {
    if (!fstatSync(descriptor).isFIFO()) return descriptor;
    return openSync(`/proc/self/fd/${descriptor}`, constants.O_WRONLY | constants.O_NONBLOCK);
  } catch {
    return descriptor;
  }
}

/** Writes to a pipe, a socket or a terminal. While a pipe is full, lines wait in memory, up to shares.logBacklogBytesMax. */
export class StreamOutput implements LogOutput {
  private waiting: Buffer[] = [];
  private waitingBytes = 0;
  private timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly descriptor: number,
    private readonly shares: MemoryShares,
  ) {}

  write(batch: Buffer): boolean {
    // Drop whole batches if the reader is too slow, so that no line is cut.
    if (this.waitingBytes + batch.length > this.shares.logBacklogBytesMax) return false;
    this.waiting.push(batch);
    this.waitingBytes += batch.length;
    this.advance();
    return true;
  }

  drain(deadlineMs: number): void {
    blockUntil(() => {
      this.advance();
      return this.waiting.length === 0;
    }, deadlineMs);
  }

  private advance(): void {
    while (this.waiting.length > 0) {
      const batch = this.waiting[0]!;
      const written = this.tryWrite(batch);
      if (written < 0) {
        this.discard();
        return;
      }
      this.waitingBytes -= written;
      if (written < batch.length) {
        this.waiting[0] = batch.subarray(written);
        this.retryLater();
        return;
      }
      this.waiting.shift();
    }
  }

  /** Returns the number of bytes written, 0 if the pipe is full, or -1 if writing failed for good. */
  private tryWrite(batch: Buffer): number {
    try {
      return writeSync(this.descriptor, batch);
    } catch (error) {
      return (error as NodeJS.ErrnoException).code === "EAGAIN" ? 0 : -1;
    }
  }

  private retryLater(): void {
    if (this.timer !== undefined) return;
    this.timer = setTimeout(() => {
      this.timer = undefined;
      this.advance();
    }, retryMs);
    this.timer.unref();
  }

  /** Called if the reader has gone. The store does not need the log, so it continues. */
  private discard(): void {
    this.waiting = [];
    this.waitingBytes = 0;
  }
}
