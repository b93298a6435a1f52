/** The log of a member of the local cluster: a file, and its end for messages. */
import { RotatingFile } from "../../server/log/log-rotation.js";

/** The file before it stays as well, so a member needs twice this space at most. */
const sizeBytesMax = 16 * 1024 * 1024;
/** Enough for the error and what led to it. */
const shownLinesMax = 8;

export class MemberLog {
  private readonly file: RotatingFile;
  private readonly kept: string[] = [];

  constructor(path: string) {
    const rotation = { sizeBytesMax, backupsMax: 1, ageDaysMax: 0, localTime: false, compress: false };
    this.file = new RotatingFile(path, rotation);
  }

  get lastLines(): readonly string[] {
    return this.kept;
  }

  add(line: string): void {
    this.file.write(Buffer.from(`${line}\n`));
    this.kept.push(line);
    if (this.kept.length > shownLinesMax) this.kept.shift();
  }
}
