/** Opens the backups that the flags of a server name. A bad URL or key stops its start. */

import type { BufferPool } from "../../memory/port.js";
import { ConfigError } from "../../server/flags/config-error.js";
import type { Archive } from "../../storage/backups/archive.js";
import { type KeyFiles, openArchive } from "../../storage/backups/open-archive.js";

/** Errors: ConfigError. */
export async function openConfigured(location: string, keys: KeyFiles, pool?: BufferPool): Promise<Archive> {
  try {
    return await openArchive(location, keys, pool);
  } catch (error) {
    throw new ConfigError((error as Error).message);
  }
}
