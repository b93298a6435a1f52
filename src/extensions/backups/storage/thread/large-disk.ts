import { type BackupDisk, localDisk } from "../backup-disk.js";
import { backupThread } from "./backup-thread.js";
import type { SentError } from "./port-stream.js";

/** The local disk, for a directory with too many files to list on the event loop (backup-worker.ts). */
export const largeDisk: BackupDisk = {
  ...localDisk,
  async list(directory, options) {
    const toError = ({ message, system }: SentError): Error => Object.assign(new Error(message), system);
    const names: string[] = [];
    for await (const part of backupThread.run<string[]>({ directory, options }, { toError }))
      names.push(...part);
    return names;
  },
};
