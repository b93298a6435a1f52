/** The file of the audit log. It is rotated by size, and written in the thread pool. */
import { type FileHandle, open } from "node:fs/promises";
import { removeOld, rotate, rotatedFiles } from "../../base/rotated-files.js";
import { ConfigError } from "../../server/flags/config-error.js";

export interface AuditFileOptions {
  readonly path: string;
  /** A file that would become larger is rotated. */
  readonly fileBytesMax: number;
  /** Number of rotated files to keep. */
  readonly filesKept: number;
}

interface OpenedFile {
  readonly handle: FileHandle;
  sizeBytes: number;
}

const ownerOnly = 0o600;
const newline = 0x0a;
/** Files that a user has compressed are an archive, which is neither searched nor removed. */
const ownFiles = { withCompressed: false };

export class AuditFile implements AuditOutput {
  /** Undefined before the first write, and after a failure. */
  private file: OpenedFile | undefined;

  constructor(private readonly options: AuditFileOptions) {}

  /** Makes the file if there is none. Errors: ConfigError if it cannot be written. */
  async check(): Promise<void> {
    try {
      this.file = await openFile(this.options.path);
      // A member that does not start leaves no file open.
      await this.close();
    } catch (error) {
      throw new ConfigError(`--audit-log: ${(error as Error).message}`);
    }
  }

  async append(lines: Uint8Array): Promise<void> {
    try {
      this.file ??= await openFile(this.options.path);
      const { sizeBytes } = this.file;
      if (sizeBytes > 0 && sizeBytes + lines.length > this.options.fileBytesMax) await this.rotate(this.file);
      await this.file.handle.appendFile(lines);
      this.file.sizeBytes += lines.length;
    } catch (error) {
      await this.close();
      throw error;
    }
  }

  async close(): Promise<void> {
    const { file } = this;
    this.file = undefined;
    await file?.handle.close();
  }

  private async rotate(full: OpenedFile): Promise<void> {
    const { path, filesKept } = this.options;
    await rotate(path, await rotatedFiles(path, ownFiles), Date.now());
    this.file = await openFile(path);
    await full.handle.close();
    await removeOld(await rotatedFiles(path, ownFiles), filesKept);
  }
}

/** All files of the log at `path`, the newest first. Errors: those of the file system. */
export async function auditFiles(path: string): Promise<readonly string[]> {
  const rotated = await rotatedFiles(path, ownFiles);
  return [path, ...rotated.map((file) => file.path).reverse()];
}

async function openFile(path: string): Promise<OpenedFile> {
  const handle = await open(path, "a+", ownerOnly);
  try {
    const stats = await handle.stat();
    if (!stats.isFile()) throw new Error(`${path} is not a file`);
    // Somebody else may have made the file, with a mode that lets everybody read it.
    if ((stats.mode & 0o777) !== ownerOnly) await handle.chmod(ownerOnly);
    const file = { handle, sizeBytes: stats.size };
    await endLine(file);
    return file;
  } catch (error) {
    await handle.close();
    throw error;
  }
}

/** A crash or a full disk can cut the last line. The next one must not continue it. */
async function endLine(file: OpenedFile): Promise<void> {
  if (file.sizeBytes === 0) return;
  const last = Buffer.alloc(1);
  await file.handle.read(last, 0, 1, file.sizeBytes - 1);
  if (last[0] === newline) return;
  await file.handle.appendFile("\n");
  file.sizeBytes++;
}

export interface AuditOutput {
  /** Resolves when all lines are written. After a failure, some of them may be in the file. */
  append(lines: Uint8Array): Promise<void>;
  close(): Promise<void>;
}
