/**
 * Moves the data of a removed member out of the way of its successor (bootstrap/successor.ts). They stay until the successor has a
 * vote, and with it all data:
 *
 *   <data-dir>/member.replaced   the store, and the Raft log if it lies there
 *   <wal-dir>.replaced           the Raft log, if --wal-dir is given
 */
import { existsSync } from "node:fs";
import { readdir, rm, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { Logger } from "../../base/logger.js";
import type { Clock } from "../../core/ports/clock.js";
import { renameDurably, syncDirectory } from "../../storage/directory.js";
import { spaceOf } from "../../storage/disk-space.js";
import type { ServerConfig } from "../flags/server-config.js";

const caller = "server/set-aside";
const suffix = ".replaced";
const lookIntervalMs = 5_000;

type DataDirs = Pick<ServerConfig, "dataDir" | "walDir">;

/** The store first: a start that finds a log without its store asks for its successor again. */
export async function setDataAside(config: DataDirs, logger: Logger): Promise<void> {
  for (const path of pathsOf(config)) {
    if (!existsSync(path)) continue;
    const aside = `${path}${suffix}`;
    const [usedBytes, { freeBytes }] = [await bytesIn(path), await spaceOf(path)];
    const fields = { path, "used-bytes": usedBytes, "free-bytes": freeBytes };
    // If there are older ones, these belong to a successor that never had a vote.
    if (existsSync(aside) || freeBytes < usedBytes) {
      await rm(path, { recursive: true });
      await syncDirectory(dirname(path));
      logger.warn(caller, "deleted the data of the removed member", fields);
    } else {
      await renameDurably(path, aside);
      logger.info(caller, "set the data of the removed member aside", fields);
    }
  }
}

/** Deletes what was set aside, once this member has a vote. Call the result to end the wait for that. */
export function dropDataAside(
  config: DataDirs,
  {
    isVoter,
    clock,
    logger,
  }: { readonly isVoter: () => boolean; readonly clock: Clock; readonly logger: Logger },
): () => void {
  const paths = pathsOf(config).map((path) => `${path}${suffix}`);
  if (!paths.some((path) => existsSync(path))) return () => {};
  const drop = async (): Promise<void> => {
    for (const path of paths) await rm(path, { recursive: true, force: true });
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

function pathsOf({ dataDir, walDir }: DataDirs): readonly string[] {
  return [join(dataDir, "member"), walDir];
}

async function bytesIn(directory: string): Promise<number> {
  const entries = await readdir(directory, { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile());
  const sizes = await Promise.all(
    files.map(async (file) => (await stat(join(file.parentPath, file.name))).size),
  );
  return sizes.reduce((sum, size) => sum + size, 0);
}
