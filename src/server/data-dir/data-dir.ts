/**
 * Creates and checks the data directory before the store is opened: mode 0700, writable, and not used by another
 * program. LevelDB's lock in member/store keeps a second process out. The kernel releases it when the process ends, even
 * after a crash.
 */

import { existsSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Logger } from "../../base/logger.js";
import { directoryMode, makeDirectory } from "../../storage/directory.js";
import { ConfigError } from "../flags/config-error.js";
import { agreementFile } from "./agreement-file.js";
import { givenUpFolder } from "./diverged-writes-file.js";
import { refuseEtcdData } from "./etcd-guard.js";
import { keptPrefix } from "./set-aside.js";

/** The root of an ext4 file system has this folder from the beginning. */
const folderOfVolume = "lost+found";

/** `snapshot restore` makes a member in a folder with this name and some letters more. */
export const restoringFolder = "member.restoring-";

/**
 * True if `directory` does not exist, or has at most what interrupted restores left, and the certificates of --auto-tls.
 * False if it can not be read.
 */
export function isUnused(directory: string): boolean {
  try {
    return readdirSync(directory).every(
      (name) => name === folderOfVolume || name === "fixtures" || name.startsWith(restoringFolder),
    );
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "ENOENT";
  }
}

export function removeUnfinishedRestores(dataDir: string): void {
  for (const name of readdirSync(dataDir))
    if (name.startsWith(restoringFolder)) rmSync(join(dataDir, name), { recursive: true });
}

/** "member": the directory has data of this program. "empty": this is the first start. */
type DataDirState = "empty" | "member";

/**
 * Creates `dataDir` if it does not exist, and checks its contents. Throws ConfigError if the directory is not writable or
 * has data of etcd itself, or an unfinished restore.
 */
export function prepareDataDir(dataDir: string, log: Logger): DataDirState {
  touchPrivateDir(dataDir, log);
  // The member repeats an agreed restore by itself.
  if (existsSync(join(dataDir, agreementFile))) removeUnfinishedRestores(dataDir);
  for (const name of readdirSync(dataDir).sort()) {
    if (name.startsWith(keptPrefix) || name.startsWith(agreementFile) || name.endsWith(".log")) continue;
    if (["member", "member.replaced", givenUpFolder, "fixtures", folderOfVolume].includes(name)) continue;
    log.warn("server/data-dir", "found invalid file under data directory", {
      filename: name,
      "data-dir": dataDir,
    });
  }
  return stateOfDataDir(dataDir);
}

/** Only reads. Throws ConfigError for contents with which no member starts. */
export function stateOfDataDir(dataDir: string): DataDirState {
  const names = readdirSync(dataDir);
  if (names.includes("proxy"))
    throw new ConfigError(`${dataDir} belongs to an etcd 2 proxy, not to a member`);
  refuseEtcdData(dataDir);
  if (names.includes("member")) return "member";
  // An empty member in its place would look like a restored one that has lost its keys.
  if (!names.includes(agreementFile) && names.some((name) => name.startsWith(restoringFolder)))
    throw new ConfigError(`a restore to ${dataDir} was interrupted: run \`etcdutl snapshot restore\` again`);
  return "empty";
}

/** Creates a directory that only its owner can access, or checks an existing one. Throws ConfigError. */
export function touchPrivateDir(path: string, log: Logger): void {
  try {
    if (existsSync(path)) {
      const mode = statSync(path).mode & 0o777;
      if (mode !== directoryMode) {
        log.warn("server/data-dir", "check file permission", {
          error: `directory ${JSON.stringify(path)} has mode ${mode.toString(8)}; 700 keeps the data private`,
        });
      }
    } else {
      makeDirectory(path);
    }
    const probe = join(path, ".touch");
    writeFileSync(probe, "", { mode: 0o600 });
    rmSync(probe);
  } catch (error) {
    throw new ConfigError(`cannot access data directory: ${(error as Error).message}`);
  }
}
