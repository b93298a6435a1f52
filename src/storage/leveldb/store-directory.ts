/**
 * The directory of the store, `<data-dir>/member/store/`:
 *
 *   active            names the database in use: "db-1 <crc32c of the name, hex>\n"; replaced by rename
 *   active.part       an unfinished replacement of `active`; earlier releases called it active.tmp
 *   db-<n>/           a LevelDB; one is active, others were replaced or never became active
 *   incoming-<n>/     a snapshot that is being received
 *   next-<id>/        a complete store that may replace the one in use (snapshot/next-stores.ts)
 *
 * A received snapshot becomes active in three steps, each durable before the next: rename incoming-<n> to db-<n>; write
 * active.part; rename it to active. After a crash before the last step the old database is still in use, after it the
 * new one.
 *
 * The next start removes everything that is not active and no next store, while it holds the lock of the active LevelDB. A replaced
 * database is removed earlier, once the new one is open.
 */
import { copyFile, link, mkdir, readdir, readFile, rm, stat } from "node:fs/promises";
import { join, relative } from "node:path";
import { assert } from "../../base/assert.js";
import { latin1ToBytes } from "../../base/bytes.js";
import { crc32c } from "../../base/crc32c.js";
import {
  directoryMode,
  ignoreMissing,
  makeSubdirectory,
  renameDurably,
  syncDirectory,
  syncPath,
} from "../directory.js";
import { refusal } from "../refusal.js";
import { replaceFile, unfinishedEnding } from "../replace-file.js";
import { damagedStore } from "./damage.js";

const activeFile = "active";
const unfinishedFiles = [activeFile + unfinishedEnding, "active.tmp"];
const databasePattern = /^db-([1-9][0-9]{0,14})$/;
const incomingPattern = /^incoming-([1-9][0-9]{0,14})$/;
const nextPattern = /^next-([0-9a-z-]{1,64})$/;

export function databaseName(number: number): string {
  return `db-${number}`;
}

/** The name of the active database; undefined in a new directory. */
export async function readActive(directory: string): Promise<string | undefined> {
  const text = await readFile(join(directory, activeFile), "latin1").catch(ignoreMissing);
  if (text === undefined) return undefined;
  if (text === "") throw refusal(`revision store ${directory}`, `the file "${activeFile}" is empty`);
  const name = text.split(" ")[0]!;
  if (!databasePattern.test(name) || text !== activeText(name)) {
    throw damagedStore(directory, `the file "${activeFile}" fails its checksum`);
  }
  return name;
}

/** Makes `name` the active database, durably. */
export function writeActive(directory: string, name: string): Promise<void> {
  return replaceFile(join(directory, activeFile), activeText(name));
}

export async function listDatabases(directory: string): Promise<string[]> {
  return (await readdir(directory)).filter((name) => databasePattern.test(name)).sort();
}

/** A directory for an incoming snapshot. `number` is that of its future database. */
export interface IncomingDirectory {
  readonly path: string;
  readonly number: number;
}

export async function makeIncoming(directory: string): Promise<IncomingDirectory> {
  for (let number = await freeNumber(directory); ; number++) {
    const path = join(directory, `incoming-${number}`);
    try {
      await mkdir(path, { mode: directoryMode });
      return { path, number };
    } catch (error) {
      // Another one has begun in the same moment.
      if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
    }
  }
}

async function freeNumber(directory: string): Promise<number> {
  let number = 1;
  for (const name of await readdir(directory)) {
    const match = databasePattern.exec(name) ?? incomingPattern.exec(name);
    if (match !== null) number = Math.max(number, Number(match[1]) + 1);
  }
  return number;
}

/** Keeps an incoming database, which must be complete and synced, until `removeNext`. It replaces another one with this id. */
export async function keepAsNext(directory: string, incoming: IncomingDirectory, id: string): Promise<void> {
  const path = join(directory, `next-${id}`);
  assert(nextPattern.test(`next-${id}`), "the id of a next store can stand in a name");
  await rm(path, { recursive: true, force: true });
  await syncDirectory(incoming.path);
  await renameDurably(incoming.path, path);
}

/** The path of the next store with this id. Undefined if there is none. */
export async function findNext(directory: string, id: string): Promise<string | undefined> {
  const path = join(directory, `next-${id}`);
  return (await stat(path).catch(() => undefined)) && path;
}

/** LevelDB writes each of them once, and so do the files of large blocks where they are named. */
const neverRewritten = /\.(ldb|sst|blocks)$/;

/** Copies a next store that is closed. Files that never change get a second name instead. */
export async function copyNext(path: string, incoming: IncomingDirectory): Promise<void> {
  const folders = [incoming.path];
  for (const entry of await readdir(path, { recursive: true, withFileTypes: true })) {
    const from = join(entry.parentPath, entry.name);
    const to = join(incoming.path, relative(path, from));
    if (entry.isDirectory()) {
      await makeSubdirectory(to);
      folders.push(to);
    } else if (neverRewritten.test(entry.name)) await link(from, to);
    else if (entry.name !== "LOCK") await copyWhole(from, to);
  }
  for (const folder of folders) await syncDirectory(folder);
}

async function copyWhole(from: string, to: string): Promise<void> {
  await copyFile(from, to);
  await syncPath(to);
}

/** Removes a next store, and those that were made before it. */
export async function removeNextUpTo(directory: string, id: string): Promise<void> {
  const paths = (await readdir(directory))
    .filter((name) => nextPattern.test(name))
    .map((name) => join(directory, name));
  const made = await Promise.all(paths.map(async (path) => (await stat(path)).mtimeMs));
  const lastMs = made[paths.indexOf(join(directory, `next-${id}`))] ?? Number.NEGATIVE_INFINITY;
  for (const [at, path] of paths.entries())
    if (made[at]! <= lastMs) await rm(path, { recursive: true, force: true });
}

/** Makes an incoming database active. It must be complete and synced. */
export async function activateIncoming(directory: string, incoming: IncomingDirectory): Promise<void> {
  const name = databaseName(incoming.number);
  await syncDirectory(incoming.path);
  await renameDurably(incoming.path, join(directory, name));
  await writeActive(directory, name);
}

/** "databases" keeps incoming snapshots: another one may be arriving while a snapshot is installed. */
export type Leftovers = "all" | "databases";

/** Removes unused databases and, with "all", unfinished files. Returns their names. */
export async function removeLeftovers(
  directory: string,
  active: string,
  leftovers: Leftovers,
): Promise<string[]> {
  const removed: string[] = [];
  for (const name of (await readdir(directory)).sort()) {
    const unfinished = incomingPattern.test(name) || unfinishedFiles.includes(name);
    const ours = databasePattern.test(name) || (unfinished && leftovers === "all");
    if (!ours || name === active) continue;
    await rm(join(directory, name), { recursive: true, force: true });
    removed.push(name);
  }
  return removed;
}

function activeText(name: string): string {
  return `${name} ${crc32c(latin1ToBytes(name)).toString(16).padStart(8, "0")}\n`;
}
