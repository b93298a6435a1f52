/** A log file that is rotated when it reaches its size limit. */

import {
  closeSync,
  createReadStream,
  createWriteStream,
  fstatSync,
  openSync,
  readdirSync,
  renameSync,
  rmSync,
  writeSync,
} from "node:fs";
import { rm, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { pipeline } from "node:stream/promises";
import { createGzip } from "node:zlib";
import { nextRotatedName, rotationStamp } from "../../base/rotated-files.js";
import type { LogRotation } from "../flags/config-parts.js";

export class RotatingFile implements LogOutput {
  private descriptor: number;
  private sizeBytes: number;
  private readonly backups: LogBackups;

  constructor(
    private readonly path: string,
    private readonly rotation: LogRotation,
  ) {
    this.descriptor = openSync(path, "a", 0o600);
    this.sizeBytes = fstatSync(this.descriptor).size;
    this.backups = new LogBackups(path, rotation);
    this.backups.tidy(Date.now());
  }

  write(batch: Buffer): void {
    // A full or broken log disk must not stop the store, which may be on another disk.
    try {
      if (this.sizeBytes > 0 && this.sizeBytes + batch.length > this.rotation.sizeBytesMax) this.rotate();
    } catch {
      // The old file could not be renamed. Continue with it.
    }
    try {
      writeSync(this.descriptor, batch);
      this.sizeBytes += batch.length;
    } catch {
      // These lines are lost.
    }
  }

  drain(): void {}

  private rotate(): void {
    const nowMs = Date.now();
    renameSync(this.path, this.backups.pathAt(nowMs));
    const next = openSync(this.path, "a", 0o600);
    closeSync(this.descriptor);
    this.descriptor = next;
    this.sizeBytes = 0;
    this.backups.tidy(nowMs);
  }
}

/** The rotated files of a log. Old ones are removed by number and by age, and others compressed: ".log.gz". */
const dayMs = 86_400_000;
const compressedEnding = ".gz";

class LogBackups {
  private readonly directory: string;
  private readonly fileName: string;
  private compressing = false;

  constructor(
    path: string,
    private readonly rotation: LogRotation,
  ) {
    this.directory = dirname(path);
    this.fileName = basename(path);
  }

  /** Returns the path for the file that is rotated now. */
  pathAt(nowMs: number): string {
    const offsetMs = this.rotation.localTime ? new Date(nowMs).getTimezoneOffset() * 60_000 : 0;
    const stamps = this.list().map(({ stamp }) => stamp);
    return join(this.directory, nextRotatedName(this.fileName, nowMs - offsetMs, stamps));
  }

  /** Removes old files, and compresses the others in the background. Failures are ignored until the next call. */
  tidy(nowMs: number): void {
    try {
      this.removeOld(nowMs);
    } catch {
      // The log is more important than its old files.
    }
    if (this.rotation.compress && !this.compressing) void this.compressAll();
  }

  private removeOld(nowMs: number): void {
    const { ageDaysMax, backupsMax } = this.rotation;
    const files = this.list();
    // A crash during a compression leaves the file in both forms. They count as one.
    const stamps = [...new Set(files.map(({ stamp }) => stamp))].sort().reverse();
    for (const { name, stamp } of files) {
      const tooMany = backupsMax > 0 && stamps.indexOf(stamp) >= backupsMax;
      const tooOld = ageDaysMax > 0 && nowMs - this.timeOf(stamp) > ageDaysMax * dayMs;
      if (tooMany || tooOld) rmSync(join(this.directory, name), { force: true });
    }
  }

  private list(): readonly { readonly name: string; readonly stamp: string }[] {
    return this.names().flatMap((name) => {
      const plainName = name.endsWith(compressedEnding) ? name.slice(0, -compressedEnding.length) : name;
      const stamp = rotationStamp(this.fileName, plainName);
      return stamp === undefined ? [] : [{ name, stamp }];
    });
  }

  /** The directory may allow no listing. */
  private names(): readonly string[] {
    try {
      return readdirSync(this.directory);
    } catch {
      return [];
    }
  }

  private timeOf(stamp: string): number {
    const [date, time] = stamp.split("T") as [string, string];
    return Date.parse(`${date}T${time.replaceAll("-", ":")}${this.rotation.localTime ? "" : "Z"}`);
  }

  /** Also compresses files that are rotated meanwhile. */
  private async compressAll(): Promise<void> {
    this.compressing = true;
    try {
      for (;;) {
        const next = this.list().find(({ name }) => !name.endsWith(compressedEnding));
        if (next === undefined) return;
        await compressFile(join(this.directory, next.name));
      }
    } catch {
      // The disk may be full. The file stays as it is.
    } finally {
      this.compressing = false;
    }
  }
}

async function compressFile(path: string): Promise<void> {
  const compressedPath = `${path}${compressedEnding}`;
  const { mode } = await stat(path);
  try {
    await pipeline(createReadStream(path), createGzip(), createWriteStream(compressedPath, { mode }));
  } catch (error) {
    await rm(compressedPath, { force: true });
    throw error;
  }
  await rm(path, { force: true });
}

export interface LogOutput {
  /** `batch` contains whole lines. Never blocks, even if nobody reads. */
  write(batch: Buffer): void;
  /** Tries to write the buffered lines until `deadlineMs` (monotonic clock). */
  drain(deadlineMs: number): void;
}
