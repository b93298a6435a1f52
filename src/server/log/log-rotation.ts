/** Rotates a log file, in the thread pool. Old files are removed by number and by age, and others compressed: ".log.gz". */

import { createReadStream, createWriteStream, open } from "node:fs";
import { readdir, rename, rm, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { pipeline } from "node:stream/promises";
import { promisify } from "node:util";
import { createGzip } from "node:zlib";
import { oneAtATime } from "../../base/one-at-a-time.js";
import { nextRotatedName, rotationStamp } from "../../base/rotated-files.js";
import type { LogRotation } from "../flags/config-parts.js";

const dayMs = 86_400_000;
const compressedEnding = ".gz";

export class LogRotator {
  readonly sizeBytesMax: number;
  private readonly directory: string;
  private readonly fileName: string;

  /** Failures are ignored until the next rotation: the log is more important than its old files, and the disk may be full. */
  private readonly tidy = oneAtATime(async () => {
    await this.removeOld(Date.now()).catch(() => {});
    if (this.rotation.compress) await this.compressAll().catch(() => {});
  });

  constructor(
    private readonly path: string,
    private readonly rotation: LogRotation,
  ) {
    this.sizeBytesMax = rotation.sizeBytesMax;
    this.directory = dirname(path);
    this.fileName = basename(path);
    void this.tidy();
  }

  /** Renames the file, and resolves to the descriptor of a new one. Errors: those of the system. */
  async rotate(): Promise<number> {
    const nowMs = Date.now();
    const offsetMs = this.rotation.localTime ? new Date(nowMs).getTimezoneOffset() * 60_000 : 0;
    const stamps = (await this.list()).map(({ stamp }) => stamp);
    await rename(this.path, join(this.directory, nextRotatedName(this.fileName, nowMs - offsetMs, stamps)));
    const descriptor = await promisify(open)(this.path, "a", 0o600);
    void this.tidy();
    return descriptor;
  }

  private async removeOld(nowMs: number): Promise<void> {
    const { ageDaysMax, backupsMax } = this.rotation;
    const files = await this.list();
    // A crash during a compression leaves the file in both forms. They count as one.
    const stamps = [...new Set(files.map(({ stamp }) => stamp))].sort().reverse();
    for (const { name, stamp } of files) {
      const tooMany = backupsMax > 0 && stamps.indexOf(stamp) >= backupsMax;
      const tooOld = ageDaysMax > 0 && nowMs - this.timeOf(stamp) > ageDaysMax * dayMs;
      if (tooMany || tooOld) await rm(join(this.directory, name), { force: true });
    }
  }

  private async list(): Promise<readonly { readonly name: string; readonly stamp: string }[]> {
    // The directory may allow no listing.
    const names = await readdir(this.directory).catch(() => []);
    return names.flatMap((name) => {
      const plainName = name.endsWith(compressedEnding) ? name.slice(0, -compressedEnding.length) : name;
      const stamp = rotationStamp(this.fileName, plainName);
      return stamp === undefined ? [] : [{ name, stamp }];
    });
  }

  private timeOf(stamp: string): number {
    const [date, time] = stamp.split("T") as [string, string];
    return Date.parse(`${date}T${time.replaceAll("-", ":")}${this.rotation.localTime ? "" : "Z"}`);
  }

  private async compressAll(): Promise<void> {
    for (const { name } of await this.list())
      if (!name.endsWith(compressedEnding)) await compressFile(join(this.directory, name));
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
