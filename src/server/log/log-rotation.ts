/** Rotates a log file, in the thread pool. Old files are removed by number and by age, and others compressed: ".log.gz". */

import { createReadStream, createWriteStream, open } from "node:fs";
import { rm, stat } from "node:fs/promises";
import { pipeline } from "node:stream/promises";
import { promisify } from "node:util";
import { createGzip } from "node:zlib";
import { oneAtATime } from "../../base/async/one-at-a-time.js";
import {
  compressedEnding,
  type RotatedFile,
  removeOld,
  rotate,
  rotatedFiles,
  timeOf,
} from "../../base/rotated-files.js";
import type { LogRotation } from "../flags/config-parts.js";

const dayMs = 86_400_000;

export class LogRotator {
  readonly sizeBytesMax: number;

  /** Failures are ignored until the next rotation: the log is more important than its old files, and the disk may be full. */
  private readonly tidy = oneAtATime(async () => {
    await this.prune(Date.now()).catch(() => {});
    if (this.rotation.compress) await this.compressAll().catch(() => {});
  });

  constructor(
    private readonly path: string,
    private readonly rotation: LogRotation,
  ) {
    this.sizeBytesMax = rotation.sizeBytesMax;
    void this.tidy();
  }

  /** Renames the file, and resolves to the descriptor of a new one. Errors: those of the system. */
  async rotate(): Promise<number> {
    const nowMs = Date.now();
    const offsetMs = this.rotation.localTime ? new Date(nowMs).getTimezoneOffset() * 60_000 : 0;
    await rotate(this.path, await this.list(), nowMs - offsetMs);
    const descriptor = await promisify(open)(this.path, "a", 0o600);
    void this.tidy();
    return descriptor;
  }

  private async prune(nowMs: number): Promise<void> {
    const { ageDaysMax, backupsMax, localTime } = this.rotation;
    const isExpired = (stamp: string): boolean =>
      ageDaysMax > 0 && nowMs - timeOf(stamp, localTime ? "local" : "utc") > ageDaysMax * dayMs;
    await removeOld(await this.list(), backupsMax > 0 ? backupsMax : Number.POSITIVE_INFINITY, isExpired);
  }

  private list(): Promise<readonly RotatedFile[]> {
    // The directory may allow no listing.
    return rotatedFiles(this.path, { withCompressed: true }).catch(() => []);
  }

  private async compressAll(): Promise<void> {
    for (const { path } of await this.list()) if (!path.endsWith(compressedEnding)) await compressFile(path);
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
