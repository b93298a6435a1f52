/**
 * Writes files that must last. After a crash, a power failure or a full disk, such a file has its old content or the new one, as a
 * whole. The new content goes to `<path>.part` first. So only one call at a time may write a file, unless each names its own unfinished one.
 */
import { renameSync, rmSync, type Stats, writeFileSync } from "node:fs";
import { open, rm } from "node:fs/promises";
import { dirname } from "node:path";
import { renameDurably, syncDirectoryNow } from "./directory.js";
import { writeStream } from "./write-parts.js";

/** The name ending of a file that is not finished. A crash can leave one, and the next call writes over it. */
export const unfinishedEnding = ".part";

interface FileOptions {
  /** Default: 0o600, only for the owner. */
  readonly mode?: number;
}

const privateMode = 0o600;

interface ReplaceOptions {
  /** The file gets this one's mode, and its owner where the system allows that. */
  readonly like?: Stats | undefined;
  /** Where the content goes first, in the same directory. */
  readonly unfinished?: string;
}

/** Errors: those of the system and of `content`. Then the file is as before, and nothing else is left. */
export async function replaceFile(
  path: string,
  content: string | Uint8Array | AsyncIterable<Uint8Array>,
  { like, unfinished = path + unfinishedEnding }: ReplaceOptions = {},
): Promise<void> {
  try {
    // Only a file that this call has made may be given away, not one to which a link leads.
    const file = await open(unfinished, like === undefined ? "w" : "wx", privateMode);
    try {
      if (typeof content === "string" || content instanceof Uint8Array) await file.writeFile(content);
      else await writeStream(file.fd, content);
      if (like !== undefined) {
        // Only root may give a file away, and some file systems have neither owners nor modes.
        await file
          .chown(like.uid, like.gid)
          .catch(() => file.chown(-1, like.gid))
          .catch(() => {});
        // The rights of one group are not for another.
        const kept = (await file.stat()).gid === like.gid ? 0o777 : 0o707;
        await file.chmod(like.mode & kept).catch(() => {});
      }
      await file.sync();
    } finally {
      await file.close();
    }
    await renameDurably(unfinished, path);
  } catch (error) {
    await rm(unfinished, { force: true }).catch(() => {});
    throw error;
  }
}

/** The same for callers that cannot wait. With `isShared`, another user may have put a link where the unfinished file goes. */
export function replaceFileNow(
  path: string,
  content: string | Uint8Array,
  { mode = privateMode, isShared = false }: FileOptions & { readonly isShared?: boolean } = {},
): void {
  const unfinished = path + unfinishedEnding;
  try {
    if (isShared) rmSync(unfinished, { force: true });
    writeFileSync(unfinished, content, { mode, flush: true, flag: isShared ? "wx" : "w" });
    renameSync(unfinished, path);
    syncDirectoryNow(dirname(path));
  } catch (error) {
    try {
      rmSync(unfinished, { force: true });
    } catch {}
    throw error;
  }
}
