/** A backup must not fill its disk: that may be the one that the member needs. */

import { archiveLimits } from "./limits.js";
import type { Archive } from "./storage/archive.js";

/** Creates a missing directory. `sizeBytes`: of the next snapshot. Errors: those of the system, and one that says how much free space is needed. */
export async function checkSpace({ disk, location }: Archive, sizeBytes: number): Promise<void> {
  if (disk === undefined) return;
  await disk.makeDirectory(location);
  const { freeBytes, totalBytes } = await disk.space(location);
  const neededBytes = 2 * sizeBytes + Math.ceil(totalBytes * archiveLimits.sparePart);
  if (freeBytes >= neededBytes) return;
  throw new Error(`the backup disk has ${freeBytes} free bytes, and the next backup needs ${neededBytes}`);
}
