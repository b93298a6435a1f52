/**
 * The files of a LevelDB, before it opens them and after a failed attempt.
 *
 * LevelDB 1.20 ignores an error of the system when it opens or reads its own log (`MaybeIgnoreError` in db_impl.cc). It
 * then starts without the batches in that log, and deletes the log. So everything that it will read is read here first.
 */

import { open, readdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { ignoreMissing } from "../../directory.js";
import { refusal } from "../../refusal.js";

/** What LevelDB has open at once while it opens: lock, messages, two logs, a table twice, manifest, directory. */
const descriptorsNeeded = 8;
const current = "CURRENT";

interface LevelFiles {
  readonly names: ReadonlySet<string>;
  /** The manifest in use; undefined if there is no database yet. */
  readonly manifest: string | undefined;
}

/**
 * Reads what LevelDB reads when it opens. Rejects with RefusalError if the system refuses, or if the database is missing
 * and must exist. Never opens the file LOCK: to close it would release the lock that this process may hold.
 */
export async function readLevelFiles(
  directory: string,
  options: { readonly create: boolean },
): Promise<LevelFiles> {
  try {
    const files = await listFiles(directory);
    if (files.manifest === undefined) {
      if (options.create) return files;
      throw new Error(`the file ${current} is missing`);
    }
    // Another process that holds the lock may delete a log meanwhile. LevelDB then refuses to open.
    for (const name of files.names) {
      if (/^\d+\.log$/.test(name)) await readFile(join(directory, name)).catch(ignoreMissing);
    }
    await checkDescriptors(join(directory, current));
    return files;
  } catch (error) {
    throw refusal(`revision store ${directory}`, error);
  }
}

/**
 * Removes what a failed attempt to open has written. On a full disk every attempt would otherwise take more of it.
 * LevelDB uses new files only once CURRENT names a new manifest, and then the attempt has succeeded.
 */
export async function removeAttempt(directory: string, before: LevelFiles): Promise<void> {
  // The reason of the failed attempt matters more than a failure to clean up.
  const after = await listFiles(directory).catch(() => before);
  if (after.manifest !== before.manifest) return;
  for (const name of after.names) {
    const isData = /^\d+\.(log|ldb|dbtmp)$|^MANIFEST-\d+$/.test(name);
    if (isData && !before.names.has(name)) await rm(join(directory, name), { force: true }).catch(() => {});
  }
}

async function listFiles(directory: string): Promise<LevelFiles> {
  const names = new Set((await readdir(directory).catch(ignoreMissing)) ?? []);
  const manifest = await readFile(join(directory, current), "latin1").catch(ignoreMissing);
  return { names, manifest };
}

/** Fails if the process can not open enough files. */
async function checkDescriptors(path: string): Promise<void> {
  const opened = await Promise.allSettled(Array.from({ length: descriptorsNeeded }, () => open(path, "r")));
  for (const result of opened) if (result.status === "fulfilled") await result.value.close();
  for (const result of opened) if (result.status === "rejected") throw result.reason;
}
