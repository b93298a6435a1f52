/**
 * Repeats writes that found the disk full. The disk is watched (disk-headroom.ts), but another program can fill it between a look
 * and a write.
 */

/** A transfer of a whole store that found the disk full is repeated after this time. */
export const diskFullRetryMs = 5_000;

/** See `DiskHeadroom.giveUp`. */
export type ReleaseReserve = (bytes: number, error: unknown) => Promise<boolean> | boolean;

/** `write` must be repeatable: a failed one has changed nothing but its own place. */
export async function writeWithReserve<Result>(
  releaseReserve: ReleaseReserve,
  bytes: number,
  write: () => Promise<Result>,
): Promise<Result> {
  for (;;) {
    try {
      return await write();
    } catch (error) {
      if (!isDiskFull(error) || !(await releaseReserve(bytes, error))) throw error;
    }
  }
}

/** LevelDB reports only the text of the system, which depends on the C library. */
export function isDiskFull(error: unknown): boolean {
  const { code, message } = error as NodeJS.ErrnoException;
  return code === "ENOSPC" || code === "EDQUOT" || /No space left on device|quota exceeded/i.test(message);
}
