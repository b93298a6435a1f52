/**
 * Searches the audit log of this member from its end. One search reads only a part of a long log, so that it answers soon and other
 * requests continue; its answer says where the next one begins.
 */
import { type FileHandle, open } from "node:fs/promises";
import { concatBytes, emptyBytes, utf8Text } from "../../base/bytes.js";
import { rangeOf } from "../../base/collections/key-interval.js";
import type { AuditSearchRequest, AuditSearchResponse } from "../../gen/quorate.js";
import { auditFiles } from "./audit-file.js";
import { auditLimits } from "./limits.js";
import { AuditSearch } from "./search.js";

const newline = 0x0a;

/** A position in the log: everything before `offset` of this file, and the older files, are still to be searched. */
interface Position {
  /** A rotated file has another name, but the same inode. */
  readonly inode: number;
  readonly offset: number;
}

type FoundCalls = Pick<AuditSearchResponse, "lines" | "next" | "missing" | "unclear">;

/** `path`: of the newest file. Errors: those of the file system. */
export async function searchAuditLog(path: string, request: AuditSearchRequest): Promise<FoundCalls> {
  const { key, rangeEnd, user, since, all, from } = request;
  const search = new AuditSearch({
    keys: key.length === 0 ? undefined : rangeOf({ key, rangeEnd }),
    user: user === "" ? undefined : user,
    since,
    all,
  });
  const isLimited = request.limit > 0n && request.limit < auditLimits.answerLinesMax;
  const linesMax = isLimited ? Number(request.limit) : auditLimits.answerLinesMax;
  const lines: string[] = [];
  let next = "";
  let leftBytes = auditLimits.searchBytesMax;
  for await (const { text, position, readBytes } of linesBackwards(path, positionOf(from))) {
    leftBytes -= readBytes;
    const line = search.take(text);
    // The log is in the order of time.
    if (line !== undefined) lines.push(text);
    else if (since !== "" && isBefore(text, since)) break;
    if (lines.length < linesMax && leftBytes > 0) continue;
    next = `${position.inode}:${position.offset}`;
    break;
  }
  return { lines, next, missing: BigInt(search.missing), unclear: BigInt(search.unclear) };
}

function positionOf(text: string): Position | undefined {
  const [, inode, offset] = /^(\d{1,15}):(\d{1,15})$/.exec(text) ?? [];
  return inode === undefined ? undefined : { inode: Number(inode), offset: Number(offset) };
}

/** True if the line's time is before `since`. It parses only the start of the line. */
function isBefore(text: string, since: string): boolean {
  const time = /^\{"time":"([^"]+)"/.exec(text)?.[1];
  return time !== undefined && time < since;
}

interface ReadLine {
  readonly text: string;
  /** Where it begins. */
  readonly position: Position;
  readonly readBytes: number;
}

/** Yields the lines from `start` back to the first one of the oldest file; without `start`, from the last one. */
async function* linesBackwards(path: string, start: Position | undefined): AsyncGenerator<ReadLine> {
  let isFound = start === undefined;
  for (const file of await auditFiles(path)) {
    const handle = await open(file).catch(() => undefined);
    // It has just been removed, because there were too many.
    if (handle === undefined) continue;
    try {
      const { ino: inode, size } = await handle.stat();
      const isStart = start?.inode === inode;
      isFound ||= isStart;
      if (isFound) yield* linesOf(handle, { inode, offset: isStart ? Math.min(start.offset, size) : size });
    } finally {
      await handle.close();
    }
  }
}

async function* linesOf(handle: FileHandle, { inode, offset }: Position): AsyncGenerator<ReadLine> {
  /** The beginning of these bytes is the end of a line that began before them. */
  let rest: Uint8Array = emptyBytes;
  for (let end = offset; end > 0;) {
    const begin = Math.max(0, end - auditLimits.readBytes);
    const block = Buffer.allocUnsafe(end - begin);
    await handle.read(block, 0, block.length, begin);
    const bytes = concatBytes([block, rest]);
    const first = begin === 0 ? 0 : bytes.indexOf(newline) + 1;
    for (let lineEnd = bytes.length; lineEnd > first;) {
      // The line before ends with a newline.
      const lineBegin = Math.max(first, bytes.lastIndexOf(newline, lineEnd - 2) + 1);
      const text = utf8Text(bytes.subarray(lineBegin, lineEnd)).trimEnd();
      const position = { inode, offset: begin + lineBegin };
      if (text !== "") yield { text, position, readBytes: lineEnd - lineBegin };
      lineEnd = lineBegin;
    }
    rest = first === 0 && begin > 0 ? bytes : bytes.subarray(0, first);
    // Not an audit log: no line is that long.
    if (rest.length > auditLimits.searchBytesMax) return;
    end = begin;
  }
}
