/**
 * Moves the data of a removed member out of the way of the next one (core/start/disk.ts), and is the only code that deletes a member's
 * directory. It does so if the data are damaged and their own cluster replaces them, or if the operator names them in `--discard-data`.
 *
 *   <data-dir>/member.replaced    damaged data, until the successor has a vote, and with it all data
 *   <data-dir>/member.kept-<id>   data of which the cluster may lack some
 *
 * A separate `--wal-dir` gets the same suffixes.
 */
import { existsSync, lstatSync, readdirSync } from "node:fs";
import { readdir, readlink, rm, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { Logger } from "../../base/logger.js";
import { discardAdvice } from "../../core/identity/conflicts.js";
import { storedOrigin } from "../../core/identity/lineage.js";
import type { Clock } from "../../core/ports/clock.js";
import type { Disposal } from "../../core/start/disk.js";
import { continues, type Origin, relationOf } from "../../core/timelines/identity.js";
import { ignoreMissing, renameDurably, syncDirectory } from "../../storage/directory.js";
import { spaceOf } from "../../storage/disk-space.js";
import { explainUnmovable, walExists } from "../../storage/wal/open.js";
import type { ServerConfig } from "../flags/server-config.js";
import { intactLineage, newDataId } from "./lineage-file.js";

const caller = "server/set-aside";
const replaced = ".replaced";
const kept = ".kept-";
export const keptPrefix = `member${kept}`;
const lookIntervalMs = 5_000;

type DataDirs = Pick<ServerConfig, "dataDir" | "walDir">;

export async function setDataAside(config: DataDirs, disposal: Disposal, logger: Logger): Promise<void> {
  const { walDir } = config;
  // The target is not moved or deleted, because it may hold more than the log.
  if (lstatSync(walDir, { throwIfNoEntry: false })?.isSymbolicLink())
    logger.warn(caller, "the Raft log is behind a symbolic link, which a new directory replaces", {
      path: walDir,
      target: await readlink(walDir),
      advice:
        "the old log stays in the target; to use that disk again, stop the member, move the new log there, and name it in --wal-dir",
    });
  await moveAside(config, disposal, logger).catch((error: NodeJS.ErrnoException) => {
    throw error.path === walDir ? explainUnmovable(walDir, error) : error;
  });
}

/** The store first: a start that finds a log without its store asks for its successor again. */
async function moveAside(config: DataDirs, disposal: Disposal, logger: Logger): Promise<void> {
  if (disposal === "keep") return keep(config, "", logger);
  // The older ones stay, because these belong to a successor that never had a vote.
  const hasOlder = pathsOf(config, replaced).some((path) => existsSync(path));
  let isDeleted = disposal === "delete" || hasOlder;
  for (const path of pathsOf(config, "")) {
    if (!existsSync(path)) continue;
    const [usedBytes, { freeBytes }] = [await bytesIn(path), await spaceOf(path)];
    const fields = { path, "used-bytes": usedBytes, "free-bytes": freeBytes };
    isDeleted ||= freeBytes < usedBytes;
    if (isDeleted) {
      await remove(path);
      logger.warn(caller, "deleted the data of the removed member", fields);
      continue;
    }
    await renameDurably(path, `${path}${replaced}`);
    logger.info(caller, "set the data of the removed member aside", fields);
  }
}

/** Removes a member directory that has no entry of a leader, and no backup. A `--wal-dir` without a log is not the member's. */
export async function removeEmptyMember(config: DataDirs): Promise<void> {
  if (await walExists(config.walDir)) await removeAll(config, "");
  else await remove(pathsOf(config, "")[0]);
}

/** The ids by which `--discard-data` names the data that were set aside. */
export function idsAside(config: DataDirs): readonly string[] {
  return [keptIdsOf(config), lineageOf(config, replaced)?.dataId ?? []].flat();
}

function keptIdsOf({ dataDir }: DataDirs): readonly string[] {
  const names = readdirSync(dataDir).filter((name) => name.startsWith(keptPrefix));
  return names.map((name) => name.slice(keptPrefix.length));
}

interface SuccessorDeps {
  readonly isVoter: () => boolean;
  readonly origin: () => Origin;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Deletes or keeps what was set aside, once this member has a vote. Call the result to end the wait for that. */
export function dropDataAside(
  config: DataDirs,
  { isVoter, origin, clock, logger }: SuccessorDeps,
): () => void {
  if (!pathsOf(config, replaced).some((path) => existsSync(path))) return () => {};
  const old = lineageOf(config, replaced);
  const drop = async (): Promise<void> => {
    if (old === undefined || !continues(relationOf(origin(), storedOrigin(old))))
      return keep(config, replaced, logger);
    await removeAll(config, replaced);
    logger.info(caller, "deleted the data of the removed member, because this one has all data and a vote");
  };
  const stop = clock.every(lookIntervalMs, () => {
    if (!isVoter()) return;
    stop();
    drop().catch((error: unknown) =>
      logger.warn(caller, "failed to delete the data of the removed member", { error }),
    );
  });
  return stop;
}

/** Runs before a start. Deletes the data that `--discard-data` names, and reminds of those that are still kept. */
export async function discardNamedData(
  config: DataDirs & Pick<ServerConfig, "discardData">,
  { logger, checkUnused }: { readonly logger: Logger; readonly checkUnused: () => Promise<void> },
): Promise<void> {
  const { discardData } = config;
  const keptIds = keptIdsOf(config);
  for (const id of keptIds) if (!discardData.includes(id)) logKept(config, id, logger);
  if (discardData.length === 0) return;
  const named = [
    ...["", replaced].map((suffix) => ({ suffix, id: lineageOf(config, suffix)?.dataId })),
    ...keptIds.map((id) => ({ suffix: `${kept}${id}`, id })),
  ].filter(({ id }) => id !== undefined && discardData.includes(id));
  for (const { suffix, id } of named) {
    if (suffix === "") await checkUnused();
    await removeAll(config, suffix);
    logger.warn(caller, "deleted the data that --discard-data names", { "data-id": id });
  }
  if (named.length === 0) logger.warn(caller, "--discard-data names no data of this member; remove the flag");
}

async function keep(config: DataDirs, suffix: string, logger: Logger): Promise<void> {
  const id = newDataId();
  for (const path of pathsOf(config, ""))
    await renameDurably(`${path}${suffix}`, `${path}${kept}${id}`).catch(ignoreMissing);
  logKept(config, id, logger);
}

function logKept({ dataDir }: DataDirs, id: string, logger: Logger): void {
  const advice = `to delete the old data and free their space, ${discardAdvice("this member", id)}`;
  const fields = { path: join(dataDir, `${keptPrefix}${id}`), advice };
  logger.warn(caller, "keeping old data, because this cluster is not shown to continue them", fields);
}

/** The lineage goes last, so that the next start can finish after a crash. */
async function removeAll(config: DataDirs, suffix: string): Promise<void> {
  const [memberDir, walDir] = pathsOf(config, suffix);
  for (const path of [walDir, join(memberDir, "wal"), join(memberDir, "store"), memberDir])
    await remove(path);
}

async function remove(path: string): Promise<void> {
  await rm(path, { recursive: true }).then(() => syncDirectory(dirname(path)), ignoreMissing);
}

function lineageOf(config: DataDirs, suffix: string) {
  return intactLineage(pathsOf(config, suffix)[0]);
}

function pathsOf({ dataDir, walDir }: DataDirs, suffix: string): readonly [string, string] {
  return [join(dataDir, `member${suffix}`), `${walDir}${suffix}`];
}

async function bytesIn(directory: string): Promise<number> {
  const entries = await readdir(directory, { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile());
  const sizes = await Promise.all(
    files.map(async (file) => (await stat(join(file.parentPath, file.name))).size),
  );
  return sizes.reduce((sum, size) => sum + size, 0);
}
