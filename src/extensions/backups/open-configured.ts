/** Opens the backups that the flags of a server name. A bad URL or key stops its start. */

import type { Logger } from "../../base/logger.js";
import type { BufferPool } from "../../memory/port.js";
import { ConfigError } from "../../server/flags/config-error.js";
import { caller } from "./cluster-backups.js";
import type { Archive } from "./storage/archive.js";
import { isMistyped } from "./storage/object-store.js";
import { type KeyFiles, openArchive } from "./storage/open-archive.js";

/** Errors: ConfigError. */
export async function openConfigured(location: string, keys: KeyFiles, pool?: BufferPool): Promise<Archive> {
  try {
    return await openArchive(location, keys, pool);
  } catch (error) {
    throw new ConfigError((error as Error).message);
  }
}

/** Reads the location's settings and the keys, and nothing at the location. Errors: ConfigError. */
export async function tryOpening(location: string, keys: KeyFiles): Promise<void> {
  (await openConfigured(location, keys))[Symbol.dispose]();
}

/** Backups under a mistyped URL would be lost with the host. No text quotes it, because it may contain a secret. Errors: ConfigError. */
export async function refuseMistyped(location: string, logger: Pick<Logger, "warn">): Promise<void> {
  if (!isMistyped(location)) return;
  const problem = "--backup-dir looks mistyped, and names a local directory under the working directory";
  const advice =
    'write s3://bucket/prefix or a path, without quotes or spaces; if the name is intended, put "./" before it';
  const { hasBackups } = await import("./restore.js");
  if (!(await hasBackups(location).catch(() => false))) throw new ConfigError(`${problem}: ${advice}`);
  logger.warn(caller, problem, { advice });
}
