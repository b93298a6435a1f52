/**
 * Builds files that tests need only once, because that takes long. They are kept in the user's cache, where other checkouts and the
 * next run in continuous integration find them.
 */
import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { mkdir, rm, stat, utimes } from "node:fs/promises";
import { homedir } from "node:os";
import { join } from "node:path";
import { patienceMs } from "./patience.js";
import { runToEnd } from "./processes/child-process.js";

export const cacheDirectory = join(process.env.XDG_CACHE_HOME ?? join(homedir(), ".cache"), "quorate");
/** What nobody has used for so long is removed. */
const unusedMsMax = 14 * 86_400_000;
const lockPollMs = 100;
/** A lock older than the longest possible command belongs to a process that died. */
const lockStaleMs = patienceMs + 20_000;

/** Runs a program and returns its standard output. If it fails, the error contains all of its output. */
export async function run(command: string, args: readonly string[], cwd: string): Promise<string> {
  const env = { CGO_ENABLED: "0", PIP_DISABLE_PIP_VERSION_CHECK: "1" };
  const finished = await runToEnd(command, args, { env, cwd });
  if (finished.code === 0) return finished.stdout;
  throw new Error(`${command} ${args.join(" ")} failed:\n${finished.stdout}\n${finished.stderr}`);
}

/** Hash of the files' names and contents, and of `more`. */
export function fingerprint(directory: string, names: readonly string[], more: string): string {
  const hash = createHash("sha256").update(more);
  for (const name of [...names].sort())
    hash.update(`\0${name}\0`).update(readFileSync(join(directory, name)));
  return hash.digest("hex").slice(0, 16);
}

async function isOlder(path: string, ageMs: number): Promise<boolean> {
  const found = await stat(path).catch(() => undefined);
  return found !== undefined && Date.now() - found.mtimeMs > ageMs;
}

/**
 * Runs `make` unless the path `ready` in the cache exists. If two processes call this at once, one runs `make` and the other waits.
 * `make` may also write files whose names are that of `ready` without ".ready".
 */
export async function makeOnce(ready: string, make: () => Promise<void>): Promise<void> {
  await mkdir(cacheDirectory, { recursive: true });
  const lock = `${ready}.lock`;
  const isNew = !existsSync(ready);
  const unlock = (): void => rmSync(lock, { recursive: true, force: true });
  if (isNew) {
    await takeLock(lock);
    // An interrupted check exits at once. Its next run would wait for the lock until its time is up.
    process.once("exit", unlock);
  }
  try {
    if (!existsSync(ready)) await make();
    // Before anything is removed: what was unpacked has the old date of its archive.
    const now = new Date();
    await utimes(ready, now, now);
  } finally {
    process.off("exit", unlock);
    if (isNew) unlock();
  }
  if (isNew) await removeUnused();
}

async function takeLock(lock: string): Promise<void> {
  for (;;) {
    try {
      return await mkdir(lock);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
    }
    if (await isOlder(lock, lockStaleMs)) await rm(lock, { recursive: true, force: true });
    await new Promise((resolve) => setTimeout(resolve, lockPollMs));
  }
}

async function removeUnused(): Promise<void> {
  for (const name of readdirSync(cacheDirectory)) {
    const path = join(cacheDirectory, name);
    const marked = existsSync(`${path}.ready`) ? `${path}.ready` : path;
    if (await isOlder(marked, unusedMsMax)) await rm(path, { recursive: true, force: true });
  }
}
