/**
 * A data directory in TMPDIR, for commands that restore a state only to read it. It has decrypted data, so only its owner can open it, and
 * it is removed however the process ends, except by SIGKILL.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileErrorText } from "../../../base/file-error.js";
import { ignoresHangup } from "../../../base/runtime/signals.js";
import { isRestoreFailure } from "../../../extensions/backups/restore.js";
import { BucketError } from "../../../extensions/backups/storage/s3/bucket-error.js";
import type { RestoreFlags } from "../../../server/data-dir/stored-backups.js";
import { isDiskFull } from "../../../storage/write-with-reserve.js";
import { type CliFailure, cliError, ExitCode } from "../../failure.js";

export class ScratchMember implements Disposable {
  private dataDir: string | undefined;
  private readonly signals = ["SIGINT", "SIGTERM", "SIGQUIT", ...(ignoresHangup() ? [] : ["SIGHUP"])];

  /** Errors: CliFailure. */
  constructor() {
    // The listeners come first and stay until the end, so that no signal ends the process while the directory exists.
    for (const signal of this.signals) process.on(signal, this.interrupt);
    process.on("exit", this.remove);
    try {
      this.dataDir = mkdtempSync(join(tmpdir(), "quorate-restored-"));
    } catch (error) {
      this[Symbol.dispose]();
      throw unusable(fileErrorText(error));
    }
  }

  /** The member never starts, so nothing listens at its URL. */
  get flags(): RestoreFlags {
    const [name, peerUrl] = ["scratch", "http://127.0.0.1:2380"];
    return {
      name,
      dataDir: this.dataDir!,
      walDir: undefined,
      initialCluster: `${name}=${peerUrl}`,
      initialClusterToken: name,
      advertisePeerUrls: [peerUrl],
      revisionBump: 0,
      skipHashCheck: false,
    };
  }

  /** The directory of the restored store. */
  get store(): string {
    return join(this.dataDir!, "member", "store");
  }

  [Symbol.dispose](): void {
    this.remove();
    process.off("exit", this.remove);
    for (const signal of this.signals) process.off(signal, this.interrupt);
  }

  private readonly interrupt = (): void => process.exit(ExitCode.Interrupted);

  /** LevelDB's threads may still add a file. */
  private readonly remove = (): void => {
    if (this.dataDir !== undefined) rmSync(this.dataDir, { recursive: true, force: true, maxRetries: 3 });
  };
}

/** Throws an error of reading backups, or of a restore into a `ScratchMember`, as a CliFailure unless it is a bug. */
export function throwBackupFailure(error: unknown): never {
  // A bucket has quotas too.
  if (isDiskFull(error) && !(error instanceof BucketError)) throw unusable("it is full");
  throw isRestoreFailure(error) ? cliError(error.message) : error;
}

function unusable(reason: string): CliFailure {
  const advice = "Set TMPDIR to a directory with free space for twice the size of the store";
  return cliError(`cannot restore into the temporary directory ${tmpdir()}: ${reason}. ${advice}`);
}
