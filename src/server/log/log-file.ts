/**
 * A log output that is a file. Its disk may stall, so it is written in the thread pool, one write at a time. Lines wait in memory
 * meanwhile, up to shares.logBacklogBytesMax.
 */

import { close, fstat, fstatSync, write, writeSync } from "node:fs";
import { promisify } from "node:util";
import type { MemoryShares } from "../../memory/port.js";
import type { LogRotator } from "./log-rotation.js";

export interface LogOutput {
  /** `batch` contains whole lines. Never blocks. False if it is dropped, because too much waits. */
  write(batch: Buffer): boolean;
  /** Tries to write the waiting lines until `deadlineMs` (monotonic clock), before the process exits. */
  drain(deadlineMs: number): void;
}

/** Blocks the thread until `isDone`. False if the deadline comes first. */
export function blockUntil(isDone: () => boolean, deadlineMs: number): boolean {
  const pause = new Int32Array(new SharedArrayBuffer(4));
  while (!isDone()) {
    if (performance.now() >= deadlineMs) return false;
    Atomics.wait(pause, 0, 0, 1);
  }
  return true;
}

export class FileOutput implements LogOutput {
  private readonly waiting: Buffer[] = [];
  private waitingBytes = 0;
  private isBusy = false;
  /** While the pool has a write: the size of the file after it. */
  private sizeAfterWrite: number | undefined;

  constructor(
    private descriptor: number,
    private readonly rotator: LogRotator | undefined,
    private readonly shares: MemoryShares,
  ) {}

  write(batch: Buffer): boolean {
    if (this.waitingBytes + batch.length > this.shares.logBacklogBytesMax) return false;
    this.waiting.push(batch);
    this.waitingBytes += batch.length;
    if (!this.isBusy) void this.writeWaiting();
    return true;
  }

  /**
   * The last lines are written on this thread, because the pool may be busy. They must follow the write that the pool has. Its callback
   * cannot run any more, but the size of the file shows its end.
   */
  drain(deadlineMs: number): void {
    const { descriptor, sizeAfterWrite } = this;
    const rest = this.take(Number.POSITIVE_INFINITY);
    const hasEnded = () => sizeAfterWrite === undefined || fstatSync(descriptor).size >= sizeAfterWrite;
    try {
      if (blockUntil(hasEnded, deadlineMs)) writeSync(descriptor, rest);
      // The disk has stalled. `process.exit` waits for the pool, and a signal ends the process without these lines.
      else write(descriptor, rest, () => {});
    } catch {
      // The disk is full or broken.
    }
  }

  private async writeWaiting(): Promise<void> {
    this.isBusy = true;
    // A full or broken log disk must not stop the store, which may be on another disk. The lines are lost.
    while (this.waiting.length > 0) await this.writeNext().catch(() => {});
    this.isBusy = false;
  }

  /** Takes the lines only when their write begins: `drain` may run at each `await`. */
  private async writeNext(): Promise<void> {
    const sizeBytesMax = this.rotator?.sizeBytesMax ?? Number.POSITIVE_INFINITY;
    let { size } = await promisify(fstat)(this.descriptor).catch(() => ({ size: 0 }));
    if (size > 0 && size + (this.waiting[0]?.length ?? 0) > sizeBytesMax && (await this.rotate())) size = 0;
    const lines = this.take(sizeBytesMax - size);
    this.sizeAfterWrite = size + lines.length;
    try {
      await promisify(write)(this.descriptor, lines);
    } finally {
      this.sizeAfterWrite = undefined;
    }
  }

  /** False if the old file stays in use. */
  private async rotate(): Promise<boolean> {
    const next = await this.rotator?.rotate().catch(() => undefined);
    if (next === undefined) return false;
    close(this.descriptor, () => {});
    this.descriptor = next;
    return true;
  }

  /** The oldest batch, and the next ones that fit into `bytesMax`. */
  private take(bytesMax: number): Buffer {
    let bytes = 0;
    let count = 0;
    for (const { length } of this.waiting) {
      if (count > 0 && bytes + length > bytesMax) break;
      bytes += length;
      count++;
    }
    this.waitingBytes -= bytes;
    return Buffer.concat(this.waiting.splice(0, count));
  }
}
