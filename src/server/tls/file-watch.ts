/** Files that are read again after they changed. Certificates are renewed while a member runs. */
import { type BigIntStats, statSync } from "node:fs";
import { stat } from "node:fs/promises";
import { readOrElse } from "../../base/async/one-at-a-time.js";
import { loadPem, loadPemInPool, type PemFile } from "../../base/certificates/pem.js";

/** What `parse` made of the files. */
interface Parsed<Value> {
  readonly value: Value;
  /** From then on, the same files give another value. */
  readonly endMs: number;
}

/** Changes when the file changes. It is taken from the file's metadata, so the file is not read. */
function stampOf({ mtimeNs, size, ino }: BigIntStats): string {
  return `${mtimeNs} ${size} ${ino}`;
}

/** Without metadata, reading the file fails too, and names the reason. */
function stampNow(path: string): string {
  try {
    return stampOf(statSync(path, { bigint: true }));
  } catch {
    return "";
  }
}

/**
 * The parsed content of some files. Each `read` costs one stat per file, in the thread pool. The files are read and parsed only
 * if one of them has changed, or if the time of the value is over.
 */
export class WatchedFiles<Value> {
  private stamps: string | undefined;
  private parsed: Parsed<Value> | undefined;
  /** Why the last read failed. */
  private failure: unknown;

  /**
   * Rejects with an Error that names the file that cannot be read, and with the errors of `parse`. The next call then reads the files
   * again. While their disk hangs, the result is that of the last call.
   */
  readonly read = readOrElse(
    () => this.readChanged(),
    () => {
      if (this.failure === undefined && this.parsed !== undefined) return this.parsed.value;
      throw this.failure ?? new Error(`${this.paths.join(", ")}: the disk does not answer`);
    },
  );

  constructor(
    private readonly paths: readonly string[],
    private readonly parse: (contents: readonly PemFile[]) => Parsed<Value>,
  ) {}

  /** For the start of a process, because it blocks. Errors: as `read`. */
  load(): Value {
    const stamps = this.paths.map(stampNow).join();
    this.parsed = this.parse(this.paths.map(loadPem));
    this.stamps = stamps;
    return this.parsed.value;
  }

  /**
   * As `read`, but files that cannot be used now leave the value as it was, after `warn`: somebody may just be replacing them. Rejects
   * only if there is no value yet.
   */
  latest(warn: (error: unknown) => void): Promise<Value> {
    return this.read().catch((error: unknown) => {
      if (this.parsed === undefined) throw error;
      warn(error);
      return this.parsed.value;
    });
  }

  /** One file after the other, so that a disk that hangs keeps one thread. */
  private async readChanged(): Promise<Value> {
    const stamps: string[] = [];
    for (const path of this.paths) stamps.push(await stat(path, { bigint: true }).then(stampOf, () => ""));
    try {
      if (this.parsed === undefined || stamps.join() !== this.stamps || Date.now() >= this.parsed.endMs) {
        const files: PemFile[] = [];
        for (const path of this.paths) files.push(await loadPemInPool(path));
        this.parsed = this.parse(files);
        this.stamps = stamps.join();
      }
      this.failure = undefined;
      return this.parsed.value;
    } catch (error) {
      this.failure = error;
      throw error;
    }
  }
}
