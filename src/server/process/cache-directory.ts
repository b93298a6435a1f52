/** The directory for a user's code caches. They are executed, so no other user but root may be able to put a file there. */
import { accessSync, constants, existsSync, lstatSync, mkdirSync, realpathSync } from "node:fs";
import { dirname, isAbsolute, join } from "node:path";

const stickyBit = 0o1000;
const writableByOthers = 0o022;

/** The first usual place that is private and writable, which this creates if need be. Undefined if there is none. */
export function cacheDirectory(): string | undefined {
  const user = process.geteuid?.();
  if (user === undefined) return undefined;
  const { XDG_CACHE_HOME, HOME, TMPDIR } = process.env;
  const places = [
    [XDG_CACHE_HOME, "quorate", "code"],
    [HOME, ".cache", "quorate", "code"],
    // For a service without a home, and for `sudo` with the home of another user.
    [TMPDIR || "/tmp", `quorate-code-${user}`],
  ] as const;
  for (const [base, ...names] of places) {
    if (base === undefined || !isAbsolute(base)) continue;
    try {
      return privateDirectory(base, names, user);
    } catch {
      // The next place may do.
    }
  }
  return undefined;
}

/** Returns the path without links. Creates nothing in a directory of another user. Throws an Error if the result would not be private. */
function privateDirectory(base: string, names: readonly string[], user: number): string {
  let path = base;
  for (const name of names) {
    path = join(trustedPath(path, user), name);
    // With `recursive`, it is no error if another process was faster.
    if (!existsSync(path)) mkdirSync(path, { mode: 0o700, recursive: true });
  }
  const stats = lstatSync(path);
  if (!stats.isDirectory() || stats.uid !== user || (stats.mode & 0o077) !== 0)
    throw new Error(`${path} is not private`);
  accessSync(path, constants.W_OK);
  return path;
}

/** Returns the path without links. Throws an Error if another user but root could replace an entry of ours in it, or any directory above. */
function trustedPath(path: string, user: number): string {
  const real = realpathSync.native(path);
  for (let directory = real; ; directory = dirname(directory)) {
    const { uid, mode } = lstatSync(directory);
    const isShared = (mode & writableByOthers) !== 0 && (mode & stickyBit) === 0;
    if ((uid !== user && uid !== 0) || isShared) throw new Error(`other users may change ${directory}`);
    if (directory === dirname(directory)) return real;
  }
}
