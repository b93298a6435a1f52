/** The log of a member of the local cluster: a file, and its end for messages. */
import type { LogOutput } from "../../server/log/log-file.js";
import { openLogOutput } from "../../server/log/log-output.js";
import { memoryOfProcess } from "../../server/process/process-memory.js";

/** The file before it stays as well, so a member needs twice this space at most. */
const sizeBytesMax = 16 * 1024 * 1024;
const writeMsMax = 200;
/** Enough for the error and what led to it. */
const shownLinesMax = 8;

export class MemberLog {
  private readonly file: LogOutput;
  private readonly kept: string[] = [];

  constructor(path: string) {
    const rotation = { sizeBytesMax, backupsMax: 1, ageDaysMax: 0, localTime: false, compress: false };
    this.file = openLogOutput(path, rotation, memoryOfProcess().shares);
  }

  get lastLines(): readonly string[] {
    return this.kept;
  }

  add(line: string): void {
    this.file.write(Buffer.from(`${line}\n`));
    // The command may exit at any time, and its messages point to this file.
    this.file.drain(performance.now() + writeMsMax);
    this.kept.push(line);
    if (this.kept.length > shownLinesMax) this.kept.shift();
  }
}
