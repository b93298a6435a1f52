import { dirname, join } from "node:path";
import type { RefusalError } from "../../base/etcd/errors.js";
import { makeDirectory, syncDirectory } from "../directory.js";
import { refusal } from "../refusal.js";
import { openLevelStore } from "./level/level-store.js";
import { LevelRevisionStore, type RevisionStoreOptions } from "./revision-store.js";
import type { RevisionStoreDeps } from "./store-deps.js";
import {
  databaseName,
  type Leftovers,
  listDatabases,
  readActive,
  removeLeftovers,
  writeActive,
} from "./store-directory.js";

/**
 * Opens the revision store in `directory` (`<data-dir>/member/store`), or creates it. Removes snapshots that were not
 * installed before a crash. Errors: StoreError FailedPrecondition if the store is already open, here or in another
 * process; DamageError if the content is not what was written; RefusalError if it can not be read now.
 */
export function openRevisionStore(
  directory: string,
  options: RevisionStoreOptions,
  deps: RevisionStoreDeps,
): Promise<LevelRevisionStore> {
  return openActive(directory, options, { ...deps, leftovers: "all" });
}

/**
 * Opens the database that an installed snapshot made active, and removes the replaced one. Snapshots that are still being
 * received are kept. Errors as `openRevisionStore`.
 */
export function openInstalledStore(
  directory: string,
  options: RevisionStoreOptions,
  deps: RevisionStoreDeps,
): Promise<LevelRevisionStore> {
  return openActive(directory, options, { ...deps, leftovers: "databases" });
}

async function openActive(
  directory: string,
  options: RevisionStoreOptions,
  deps: RevisionStoreDeps & { readonly leftovers: Leftovers },
): Promise<LevelRevisionStore> {
  const isStart = deps.leftovers !== "databases";
  if (isStart) makeDirectory(directory);
  const active = await readActive(directory);
  const name = active ?? (await firstDatabase(directory));
  const ordered = await openLevelStore(join(directory, name), {
    create: active === undefined,
    headroom: deps.headroom,
    mayBlock: isStart,
    shares: deps.memory.shares,
  });
  try {
    const store = await LevelRevisionStore.open(options, { ...deps, ordered });
    if (active === undefined) await adopt(directory, name, store);
    const removed = await removeLeftovers(directory, name, deps.leftovers);
    if (removed.length > 0)
      deps.logger.info("storage/leveldb", "removed unused databases", { names: removed });
    return store;
  } catch (error) {
    await ordered.close();
    throw error;
  }
}

/** Chooses the database of a directory that has no active one: the one that a crash kept from becoming active, or a new one. */
async function firstDatabase(directory: string): Promise<string> {
  const names = await listDatabases(directory);
  if (names.length > 1) throw missingActive(directory, `says which of ${names.join(", ")} is in use`);
  return names[0] ?? databaseName(1);
}

/** Makes `name` active. It must be empty: a database with data was named active before, so the file was removed since. */
async function adopt(directory: string, name: string, store: LevelRevisionStore): Promise<void> {
  if (store.durableApplied.index > 0) {
    throw missingActive(directory, `names the database ${name}, which holds data`);
  }
  await writeActive(directory, name);
  await syncDirectory(dirname(directory));
}

function missingActive(directory: string, purpose: string): RefusalError {
  return refusal(`revision store ${directory}`, `the file "active" is missing, which ${purpose}`);
}
