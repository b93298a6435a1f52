/** The file system of a backup directory. The simulator has its own. All methods fail with the errors of the system. */
import { constants, mkdir, open, readdir, rm, writeFile } from "node:fs/promises";
import { directoryMode } from "../../../storage/directory.js";
import { spaceOf } from "../../../storage/disk-space.js";
import type { FileBytes } from "../../../storage/etcd/bbolt/reader.js";
import { EtcdFile } from "../../../storage/etcd/etcd-file.js";
import { replaceFile } from "../../../storage/replace-file.js";
import { isListed, type ListOptions } from "./object-store.js";

export interface ReadableFile {
  stat(): Promise<{ readonly size: number }>;
  read(
    into: Uint8Array,
    offset: number,
    length: number,
    position: number,
  ): Promise<{ readonly bytesRead: number }>;
  close(): Promise<void>;
}

export function memoryFile(bytes: Uint8Array): ReadableFile {
  return {
    stat: async () => ({ size: bytes.length }),
    read: async (into, offset, length, position) => {
      const part = bytes.subarray(position, position + length);
      into.set(part, offset);
      return { bytesRead: part.length };
    },
    close: async () => {},
  };
}

export interface GrowingFile {
  /** Appends. */
  writeFile(bytes: Uint8Array): Promise<void>;
  datasync(): Promise<void>;
  close(): Promise<void>;
}

export interface BackupDisk {
  makeDirectory(directory: string): Promise<unknown>;
  /** The names of the files. */
  list(directory: string, options: ListOptions): Promise<string[]>;
  space(directory: string): Promise<{ readonly freeBytes: number; readonly totalBytes: number }>;
  /** Opens a file that exists. */
  append(path: string): Promise<GrowingFile>;
  /** Creates an empty file, or fails with EEXIST. */
  createExclusively(path: string): Promise<void>;
  /** Atomic and durable. */
  replace(path: string, content: AsyncIterable<Uint8Array>): Promise<void>;
  /** Removes a file. A missing one is no error. */
  remove(path: string): Promise<void>;
  open(path: string): Promise<ReadableFile>;
  openSnapshot(path: string): FileBytes & { close(): void };
}

export const localDisk: BackupDisk = {
  makeDirectory: (directory) => mkdir(directory, { recursive: true, mode: directoryMode }),
  list: async (directory, options) => (await readdir(directory)).filter((name) => isListed(name, options)),
  space: spaceOf,
  append: (path) => open(path, constants.O_WRONLY | constants.O_APPEND),
  createExclusively: (path) => writeFile(path, "", { flag: "wx", mode: 0o600 }),
  replace: replaceFile,
  remove: (path) => rm(path, { force: true }),
  open: (path) => open(path, "r"),
  openSnapshot: (path) => new EtcdFile(path),
};
