import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { type BackupDisk, localDisk } from "../../../src/extensions/backups/storage/backup-disk.js";

/** A disk that adds to `states` what a power failure would leave of `directory` after each durable change: files by name. */
export function powerCutDisk(directory: string, states: Map<string, Buffer>[]): BackupDisk {
  const durable = new Map(readdirSync(directory).map((name) => [name, readFileSync(join(directory, name))]));
  const synced = (path: string): void => {
    states.push(new Map(durable.set(basename(path), readFileSync(path))));
  };
  return {
    ...localDisk,
    replace: (path, content) => localDisk.replace(path, content).then(() => synced(path)),
    async append(path) {
      const file = await localDisk.append(path);
      return {
        writeFile: (bytes) => file.writeFile(bytes),
        datasync: async () => synced(path),
        close: () => file.close(),
      };
    },
  };
}
