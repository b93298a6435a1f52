/** Directories that survive a power failure. Files are private to their owner, because they hold all data. */
import { closeSync, fsyncSync, mkdirSync, openSync, statSync } from "node:fs";
import { mkdir, open, rename, rm } from "node:fs/promises";
import { dirname, resolve } from "node:path";

/** Only the owner may read the data (CVE-2020-15113). */
export const directoryMode = 0o700;

/**
 * Creates a directory and its missing parents. Each new one is synced into the directory above it: otherwise a crash
 * could remove it, with everything that was synced inside.
 */
export function makeDirectory(directory: string): void {
  const path = resolve(directory);
  if (statSync(path, { throwIfNoEntry: false })?.isDirectory()) return;
  makeDirectory(dirname(path));
  // Without `recursive`, which names a missing directory where the disk is read-only.
  mkdirSync(path, { mode: directoryMode });
  syncDirectoryNow(dirname(path));
}

/** Works like `makeDirectory`, without blocking the event loop. */
export async function makeSubdirectory(directory: string): Promise<void> {
  try {
    await mkdir(directory, { mode: directoryMode });
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "EEXIST") return;
    if (code !== "ENOENT") throw error;
    await makeSubdirectory(dirname(directory));
    await mkdir(directory, { mode: directoryMode, recursive: true });
  }
  await syncDirectory(dirname(directory));
}

/** Makes created, renamed and deleted entries of a directory durable, where the system can do that. */
export async function syncDirectory(directory: string): Promise<void> {
  try {
    await syncPath(directory);
  } catch (error) {
    if (!cannotSync(error)) throw error;
  }
}

/** Syncs a file or a directory that is not open. */
export async function syncPath(path: string): Promise<void> {
  await using handle = await open(path, "r");
  await handle.sync();
}

/** Renames a file or a directory within one directory, durably. */
export async function renameDurably(from: string, to: string): Promise<void> {
  await rename(from, to);
  await syncDirectory(dirname(to));
}

/** Removes `path` if the work fails. On a full disk, each attempt would otherwise take more space. */
export function removedOnFailure<Result>(path: string, work: () => Promise<Result>): Promise<Result> {
  return work().catch(async (error: unknown) => {
    await rm(path, { recursive: true, force: true });
    throw error;
  });
}

/** The synchronous form of `syncDirectory`: nothing else runs meanwhile. */
export function syncDirectoryNow(directory: string): void {
  try {
    const fd = openSync(directory, "r");
    try {
      fsyncSync(fd);
    } finally {
      closeSync(fd);
    }
  } catch (error) {
    if (!cannotSync(error)) throw error;
  }
}

/**
 * True if the directory can never be synced: on some shares and on Windows, or where its owner may add files but not list them. People save
 * snapshots to such places. Their own rules then say when a name lasts.
 */
function cannotSync(error: unknown): boolean {
  return ["EACCES", "EPERM", "EISDIR", "EINVAL", "ENOTSUP"].includes((error as NodeJS.ErrnoException).code!);
}

export function ignoreMissing(error: NodeJS.ErrnoException): undefined {
  if (error.code !== "ENOENT") throw error;
}
