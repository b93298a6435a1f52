/** The files of a directory as a store of objects. */
import { join } from "node:path";
import { allocateBytes } from "../../../base/bytes.js";
import { limits } from "../../../base/limits.js";
import { unfinishedEnding } from "../../../storage/replace-file.js";
import type { BackupDisk } from "./backup-disk.js";
import { segmentEnding } from "./object-names.js";
import type { ObjectStore } from "./object-store.js";

export function directoryStore(directory: string, disk: BackupDisk): ObjectStore {
  /** One at a time: each listing may hold all names of the directory, however few it returns. */
  let listing = Promise.resolve();
  return {
    location: directory,
    put: (name, content) => disk.replace(join(directory, name), content),
    async *get(name) {
      const file = await disk.open(join(directory, name));
      try {
        const { size } = await file.stat();
        for (let at = 0; at < size;) {
          const chunk = allocateBytes(Math.min(limits.snapshotChunkBytes, size - at));
          const { bytesRead } = await file.read(chunk, 0, chunk.length, at);
          if (bytesRead === 0) return;
          yield chunk.subarray(0, bytesRead);
          at += bytesRead;
        }
      } finally {
        await file.close();
      }
    },
    async list(options = {}) {
      const names = listing.then(() => disk.list(directory, options));
      listing = Promise.allSettled([names]).then(() => {});
      return (await names).filter((name) => !name.endsWith(unfinishedEnding)).sort();
    },
    async delete(names) {
      for (const name of names) await disk.remove(join(directory, name));
    },
    async discardUnfinished(isAbandoned) {
      for (const name of await disk.list(directory, { except: segmentEnding }))
        if (name.endsWith(unfinishedEnding) && isAbandoned(name.slice(0, -unfinishedEnding.length)))
          await disk.remove(join(directory, name));
    },
    close: () => {},
  };
}
