/** Keeps where the data of a member come from (core/identity/lineage.ts) in `<data-dir>/member/lineage`, beside store and log. */
import { randomBytes } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { oneAtATime } from "../../base/async/one-at-a-time.js";
import { crc32c } from "../../base/crc32c.js";
import { DamageError } from "../../base/etcd/errors.js";
import type { Logger } from "../../base/logger.js";
import { KnownPeers, type LineageRecord } from "../../core/identity/lineage.js";
import { makeDirectory } from "../../storage/directory.js";
import { replaceFile, replaceFileNow } from "../../storage/replace-file.js";
import { ConfigError } from "../flags/config-error.js";

export const newDataId = (): string => randomBytes(8).toString("hex");

/** `memberDir`: `<data-dir>/member`, or where a restore prepares it. */
export function writeLineage(memberDir: string, record: LineageRecord): void {
  replaceFileNow(join(memberDir, "lineage"), contentOf(record));
}

/** One line of JSON after its checksum. */
export function contentOf(record: object): string {
  const text = JSON.stringify(record);
  return `${checksumOf(text)} ${text}\n`;
}

/**
 * The file of a running member. It is written in the background, because a member with a stalled disk must still accept a new peer. After
 * a crash before the write, the member learns that peer's lineage again.
 */
export class LineageFile {
  readonly memberDir: string;
  /** Resolves when the last change is written. Never rejects. */
  saved = Promise.resolve();
  private content = "";
  private readonly write = oneAtATime(() =>
    replaceFile(join(this.memberDir, "lineage"), this.content).catch((error: unknown) =>
      this.logger.warn("server/data-dir", "failed to save the lineage of the other members", { error }),
    ),
  );

  constructor(
    dataDir: string,
    private readonly logger: Logger,
  ) {
    this.memberDir = join(dataDir, "member");
  }

  keep(record: LineageRecord): void {
    this.content = contentOf(record);
    this.saved = this.write();
  }
}

/** The lineage of a member without a log, which is about to get one. A start that was interrupted has written it already. */
export function newLineage(location: LineageFile, nowMs: number, dataId = newDataId()): KnownPeers {
  const record = readLineage(location.memberDir) ?? {
    dataId,
    backupId: undefined,
    inLog: true,
    known: {},
    sinceMs: Math.floor(nowMs),
  };
  makeDirectory(location.memberDir);
  writeLineage(location.memberDir, record);
  return keeping(location, record);
}

/**
 * The lineage of a member with a log in `walDir`. `loggedId` is the id in that log. Throws ConfigError if the log belongs to other data:
 * it would be replayed over them.
 */
export function existingLineage(
  location: LineageFile,
  { walDir, loggedId }: { readonly walDir: string; readonly loggedId: string | undefined },
): KnownPeers {
  let record = readLineage(location.memberDir);
  if (record === undefined) {
    const dataId = loggedId ?? newDataId();
    record = { dataId, backupId: "", inLog: loggedId !== undefined, known: {} };
    writeLineage(location.memberDir, record);
  }
  if (loggedId !== (record.inLog ? record.dataId : undefined)) {
    throw new ConfigError(
      `the Raft log in ${walDir} belongs to other data than the store in ${location.memberDir}: it would be replayed over them; ` +
        "after a restore, move the old --wal-dir away and give the same --wal-dir to the restore",
    );
  }
  return keeping(location, record);
}

function keeping(file: LineageFile, record: LineageRecord): KnownPeers {
  return new KnownPeers(record, (changed) => file.keep(changed), newDataId());
}

/** Undefined if the file is missing or damaged. */
export function intactLineage(memberDir: string): LineageRecord | undefined {
  try {
    return readLineage(memberDir);
  } catch (error) {
    if (error instanceof DamageError) return undefined;
    throw error;
  }
}

function readLineage(memberDir: string): LineageRecord | undefined {
  return readRecord(join(memberDir, "lineage"));
}

/** Reads what `contentOf` has made. Undefined without a file. Errors: DamageError. */
export function readRecord<Content>(path: string): Content | undefined {
  if (!existsSync(path)) return undefined;
  const [, checksum, text] = /^(\w+) (.*)\n$/.exec(readFileSync(path, "utf8")) ?? [];
  if (text === undefined || checksum !== checksumOf(text)) throw new DamageError(`${path} is damaged`);
  return JSON.parse(text);
}

const checksumOf = (text: string): string => crc32c(Buffer.from(text)).toString(16);
