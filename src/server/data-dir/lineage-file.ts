/** Keeps where the data of a member come from (core/membership/lineage.ts) in `<data-dir>/member/lineage`, beside store and log. */
import { randomBytes } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { crc32c } from "../../base/crc32c.js";
import { DamageError } from "../../base/etcd/errors.js";
import { Acquaintances, type LineageRecord } from "../../core/membership/lineage.js";
import { makeDirectory } from "../../storage/directory.js";
import { replaceFileNow } from "../../storage/replace-file.js";
import { ConfigError } from "../flags/config-error.js";

export const newDataId = (): string => randomBytes(8).toString("hex");

interface MemberLocation {
  /** `<data-dir>/member`, or where a restore prepares it. */
  readonly memberDir: string;
}

export function writeLineage({ memberDir }: MemberLocation, record: LineageRecord): void {
  const text = JSON.stringify(record);
  replaceFileNow(join(memberDir, "lineage"), `${checksumOf(text)} ${text}\n`);
}

/** The lineage of a member without a log, which is about to get one. A start that was interrupted has written it already. */
export function newLineage(location: MemberLocation): Acquaintances {
  const record = readLineage(location) ?? {
    dataId: newDataId(),
    backupId: undefined,
    inLog: true,
    known: {},
  };
  makeDirectory(location.memberDir);
  writeLineage(location, record);
  return keeping(location, record);
}

/**
 * The lineage of a member with a log in `walDir`. `loggedId` is the id in that log. Throws ConfigError if the log belongs to other data:
 * it would be replayed over them.
 */
export function existingLineage(
  location: MemberLocation,
  { walDir, loggedId }: { readonly walDir: string; readonly loggedId: string | undefined },
): Acquaintances {
  let record = readLineage(location);
  if (record === undefined) {
    const dataId = loggedId ?? newDataId();
    record = { dataId, backupId: "", inLog: loggedId !== undefined, known: {} };
    writeLineage(location, record);
  }
  if (loggedId !== (record.inLog ? record.dataId : undefined)) {
    throw new ConfigError(
      `the Raft log in ${walDir} belongs to other data than the store in ${location.memberDir}: it would be replayed over them; ` +
        "after a restore, move the old --wal-dir away and give the same --wal-dir to the restore",
    );
  }
  return keeping(location, record);
}

function keeping(location: MemberLocation, record: LineageRecord): Acquaintances {
  return new Acquaintances(record, (changed) => writeLineage(location, changed));
}

function readLineage({ memberDir }: MemberLocation): LineageRecord | undefined {
  const path = join(memberDir, "lineage");
  if (!existsSync(path)) return undefined;
  const [, checksum, text] = /^(\w+) (.*)\n$/.exec(readFileSync(path, "utf8")) ?? [];
  if (text === undefined || checksum !== checksumOf(text)) throw new DamageError(`${path} is damaged`);
  return JSON.parse(text);
}

const checksumOf = (text: string): string => crc32c(Buffer.from(text)).toString(16);
