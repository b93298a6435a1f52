/**
 * Lists a directory in the backup thread. An encrypted one has 650,000 files after a month, and `readdir` would deliver all their names in
 * one turn. `opendir` must not run on the event loop either: where a file system reports no file types, it calls `lstat` synchronously.
 */
import { opendir } from "node:fs/promises";
import { limits } from "../../../../base/limits.js";
import { isListed, type ListOptions } from "../object-store.js";

export async function* listDirectory(directory: string, options: ListOptions): AsyncGenerator<string[]> {
  const entries = await opendir(directory, { bufferSize: limits.sliceKeysMax });
  try {
    const names: string[] = [];
    for (let entry = await entries.read(); entry !== null; entry = await entries.read())
      if (isListed(entry.name, options) && names.push(entry.name) === limits.sliceKeysMax)
        yield names.splice(0);
    yield names;
  } finally {
    await entries.close();
  }
}
