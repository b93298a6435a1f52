/** Files that are read again after they changed. Certificates are renewed while a member runs. */
import { statSync } from "node:fs";
import { loadPem, type PemFile } from "../../base/pem.js";

/** Changes when the file changes. It is taken from the file's metadata, so the file is not read. */
function stampOf(path: string): string {
  try {
    const { mtimeNs, size, ino } = statSync(path, { bigint: true });
    return `${mtimeNs} ${size} ${ino}`;
  } catch {
    // Reading the file fails too, and names the reason.
    return "";
  }
}

/** What `parse` made of the files. */
interface Parsed<Value> {
  readonly value: Value;
  /** From then on, the same files give another value. */
  readonly endMs: number;
}

/**
 * The parsed content of some files. Each `read` costs one stat per file, about 10 µs. The files are read and parsed only
 * if one of them has changed, or if the time of the value is over.
 */
export class WatchedFiles<Value> {
  private stamps: string | undefined;
  private parsed: Parsed<Value> | undefined;

  constructor(
    private readonly paths: readonly string[],
    private readonly parse: (contents: readonly PemFile[]) => Parsed<Value>,
  ) {}

  /** Throws an Error with the name of the file that cannot be read, and the errors of `parse`. The next call then reads the files again. */
  read(): { readonly value: Value; readonly changed: boolean } {
    const stamps = this.paths.map(stampOf).join();
    const { parsed } = this;
    if (parsed !== undefined && stamps === this.stamps && Date.now() < parsed.endMs) {
      return { value: parsed.value, changed: false };
    }
    const latest = this.parse(this.paths.map(loadPem));
    this.parsed = latest;
    this.stamps = stamps;
    return { value: latest.value, changed: true };
  }

  /**
   * The same, but files that cannot be used now leave the value as it was, after `warn`: somebody may just be replacing them. Throws
   * only if there is no value yet.
   */
  latest(warn: (error: unknown) => void): { readonly value: Value; readonly changed: boolean } {
    try {
      return this.read();
    } catch (error) {
      if (this.parsed === undefined) throw error;
      warn(error);
      return { value: this.parsed.value, changed: false };
    }
  }
}
