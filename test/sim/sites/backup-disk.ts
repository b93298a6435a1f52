/** The backup directory that the members of one site share. It is a network file system: a member's crash loses nothing that it wrote. */

import { basename } from "node:path";
import { concatBytes } from "../../../src/base/bytes.js";
import { Archive } from "../../../src/extensions/backups/storage/archive.js";
import { type BackupDisk, memoryFile } from "../../../src/extensions/backups/storage/backup-disk.js";
import type { ObjectCodec } from "../../../src/extensions/backups/storage/object-codec.js";
import { isListed } from "../../../src/extensions/backups/storage/object-store.js";
import { directoryArchive } from "../../../src/extensions/backups/storage/open-archive.js";
import { unfinishedEnding } from "../../../src/storage/replace-file.js";
import { fileBytes } from "../../storage/etcd/database-file.js";

const backupDirectory = "backups";
const writeUs = 2_000;

/** By path. */
export type BackupFileMap = Map<string, Uint8Array>;

/** Compression runs in other threads, which a seed cannot replay. */
const uncompressed: ObjectCodec = {
  fingerprint: "",
  ending: ".gz",
  encode: (content) => content,
  decode: (stored) => stored,
};

/** With an odd seed, the files are the objects of a bucket. */
export function simulatedArchive(disk: BackupDisk, seed: number): Archive {
  const directory = directoryArchive(backupDirectory, disk);
  return seed % 2 === 0 ? directory : new Archive(directory.store, uncompressed, undefined);
}

/** `sleep` never resolves in a process that has ended, so that one writes no more. */
export function simulatedBackupDisk(files: BackupFileMap, sleep: (us: number) => Promise<void>): BackupDisk {
  const read = (path: string): Uint8Array => {
    const bytes = files.get(path);
    if (bytes === undefined) throw Object.assign(new Error(`${path} was removed`), { code: "ENOENT" });
    return bytes;
  };
  const write = async (path: string, content: () => Uint8Array): Promise<void> => {
    await sleep(writeUs);
    files.set(path, content());
  };
  return {
    makeDirectory: async () => {},
    list: async (_, options) =>
      [...files.keys()].map((path) => basename(path)).filter((name) => isListed(name, options)),
    space: async () => ({ freeBytes: 2 ** 40, totalBytes: 2 ** 40 }),
    append: async (path) => {
      return {
        writeFile: (bytes) => write(path, () => concatBytes([files.get(path) ?? new Uint8Array(), bytes])),
        datasync: () => sleep(writeUs),
        close: async () => {},
      };
    },
    createExclusively: (path) =>
      write(path, () => {
        if (files.has(path)) throw Object.assign(new Error(`${path} exists`), { code: "EEXIST" });
        return new Uint8Array();
      }),
    replace: async (path, content) => {
      const chunks = await Array.fromAsync(content, (chunk) => Uint8Array.from(chunk));
      await write(path, () => concatBytes(chunks));
      files.delete(path + unfinishedEnding);
    },
    remove: async (path) => void files.delete(path),
    open: async (path) => memoryFile(read(path)),
    openSnapshot: (path) => ({ ...fileBytes(read(path)), close: () => {} }),
  };
}
