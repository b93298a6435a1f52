/** Files that are read again after they changed. Certificates are renewed while a member runs. */

import { type BigIntStats, statSync } from "node:fs";
import { lstat, stat } from "node:fs/promises";
import { dirname } from "node:path";
import { readOrElse } from "../../base/async/one-at-a-time.js";
import { loadPem, loadPemInPool, PemError, type PemFile } from "../../tls/pem.js";

/** Why the files on disk cannot be used. */
export interface FileFailure {
  /** The file at fault, or the first one if the files fail together. */
  readonly path: string;
  readonly error: Error;
  /** The start of the failure. It comes from the times of the files, so it is also known if nobody has looked for hours. */
  readonly sinceMs: number;
}

/** Changes with the file's content, owner or permissions. It is taken from the file's metadata, so the file is not read. */
function stampOf({ mtimeNs, ctimeNs, size, ino }: BigIntStats): string {
  return `${mtimeNs} ${ctimeNs} ${size} ${ino}`;
}

/** Without metadata, reading the file fails too, and names the reason. */
function stampNow(path: string): string {
  try {
    return stampOf(statSync(path, { bigint: true }));
  } catch {
    return "";
  }
}

/** The last change of the file, or of a link to it. A file that is gone has left that time in its directory. */
async function changeTimeMs(path: string): Promise<number> {
  const link = await lstat(path).catch(() => undefined);
  const file = await stat(path).catch(() => undefined);
  const ownMs = file?.ctimeMs ?? (dirname(path) === path ? Date.now() : await changeTimeMs(dirname(path)));
  return Math.max(ownMs, link?.ctimeMs ?? 0);
}

/**
 * The state of one file, or of files that are useless without each other, such as a certificate and its key: what is in use, and why
 * that is not what the disk has. Until it is loaded or looked at, both are undefined.
 */
export class WatchedFiles<Value> {
  /** What `parse` made of the last content that it accepted. Somebody may just be replacing the files, so a failure leaves it. */
  inUse: Value | undefined;
  failure: FileFailure | undefined;
  /** When the content in use replaced an earlier one on disk; 0 for the first. */
  changedMs = 0;
  private contents: readonly PemFile[] = [];
  private stamps: string | undefined;
  /** When the disk last had what is in use. */
  private confirmedMs = 0;

  /** `parse` throws an Error that names the file that cannot be used. */
  constructor(
    readonly paths: readonly string[],
    private readonly parse: (contents: readonly PemFile[]) => Value,
  ) {}

  /**
   * Loads the files. It blocks, so call it only at the start of a process. Errors: those of `parse`, or an Error that names the file that
   * cannot be read.
   */
  load(): Value {
    const stamps = this.paths.map(stampNow).join();
    this.use(this.paths.map(loadPem), stamps);
    this.confirmedMs = Date.now();
    return this.inUse!;
  }

  /** Costs one stat per file, in the thread pool, unless a file has changed. Never rejects, but may hang: see `watchTogether`. */
  async refresh(): Promise<void> {
    const beganMs = Date.now();
    const stamps: string[] = [];
    for (const path of this.paths) stamps.push(await stat(path, { bigint: true }).then(stampOf, () => ""));
    try {
      if (stamps.join() !== this.stamps) await this.readAgain(stamps.join());
      this.failure = undefined;
      this.confirmedMs = beganMs;
    } catch (thrown) {
      const error = thrown as Error;
      const path = error instanceof PemError ? error.path : this.paths[0]!;
      this.failure = { path, error, sinceMs: this.failure?.sinceMs ?? (await this.lastChangeMs()) };
    }
  }

  private async readAgain(stamps: string): Promise<void> {
    const contents: PemFile[] = [];
    for (const path of this.paths) contents.push(await loadPemInPool(path));
    const [before, changedMs] = [this.inUse, await this.lastChangeMs()];
    this.use(contents, stamps);
    if (before !== undefined && before !== this.inUse) this.changedMs = changedMs;
  }

  private use(contents: readonly PemFile[], stamps: string): void {
    const isSame = contents.every(({ bytes }, at) => this.contents[at]?.bytes.equals(bytes));
    if (!isSame) this.inUse = this.parse(contents);
    this.contents = contents;
    this.stamps = stamps;
  }

  /** The clock of a file server may be wrong, so the result stays between the last good look and now. */
  private async lastChangeMs(): Promise<number> {
    let lastMs = this.confirmedMs;
    for (const path of this.paths) lastMs = Math.max(lastMs, await changeTimeMs(path));
    return Math.min(lastMs, Date.now());
  }
}

/**
 * Returns a function that refreshes each of `all`, and never rejects. It takes one file after the other, so that a disk that hangs keeps
 * one thread. It does not wait for such a disk: the states then stay those of the last look.
 */
export function watchTogether(all: readonly (WatchedFiles<unknown> | undefined)[]): () => Promise<void> {
  const refreshAll = async (): Promise<void> => {
    for (const watched of all) await watched?.refresh();
  };
  return readOrElse(refreshAll, () => {});
}
