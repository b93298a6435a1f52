/** Finds lines of the audit log, for `quorate audit` and for the calls of the dashboard. */

import { base64Bytes, bytesToLatin1, utf8Bytes } from "../../base/bytes.js";
import { type KeyInterval, keyAlone, overlap, prefixRange } from "../../base/collections/key-interval.js";
import type { AuditLine, BytesText, GapLine, KeysText, KeyText } from "./line.js";

export interface AuditQuery {
  /** The keys to search for; undefined matches all. */
  readonly keys: KeyInterval | undefined;
  readonly user: string | undefined;
  /** A time as in the log, which may end early: "2026-01-02T15:04". Empty: any time. */
  readonly since: string;
  /** False: only changes that were made. True: also reads, and calls that failed. */
  readonly all: boolean;
}

/** Picks the lines that match, and counts those that a reader should know about. */
export class AuditSearch {
  /** Lines that a crash has cut or that somebody has changed. */
  unreadable = 0;
  missing = 0;
  /** Calls that may match, but the log does not name all their keys. */
  unclear = 0;

  constructor(private readonly query: AuditQuery) {}

  /** Returns the line if it matches. */
  take(text: string): AuditLine | undefined {
    const line = parseLine(text);
    if (line === undefined) this.unreadable++;
    else if ("missing" in line) this.missing += line.missing;
    else {
      const found = matches(line, this.query);
      if (found === true) return line;
      if (found === "unclear") this.unclear++;
    }
    return undefined;
  }
}

function parseLine(text: string): AuditLine | GapLine | undefined {
  try {
    const line = JSON.parse(text) as Partial<AuditLine & GapLine> | null;
    const isWhole =
      typeof line?.time === "string" && (typeof line.call === "string" || line.missing !== undefined);
    return isWhole ? (line as AuditLine | GapLine) : undefined;
  } catch {
    return undefined;
  }
}

/** "unclear": the line does not name all its keys. */
function matches(line: AuditLine, { keys, user, since, all }: AuditQuery): boolean | "unclear" {
  if (!all && !isChange(line, keys !== undefined)) return false;
  if (user !== undefined && line.user !== user) return false;
  if (line.time < since) return false;
  if (keys === undefined) return true;
  const named = [...(line.keys ?? []), ...(all ? (line.reads ?? []) : [])];
  if (named.some((each) => overlap(rangeOfText(each), keys) !== undefined)) return true;
  const namesAll = line.moreKeys === undefined && (line.revision === undefined || named.length > 0);
  return namesAll ? false : "unclear";
}

/** Changes of users or members make no revision. */
function isChange({ revision, reads, error }: AuditLine, ofKeys: boolean): boolean {
  return revision !== undefined || (!ofKeys && error === undefined && reads === undefined);
}

function rangeOfText(keys: KeysText): KeyInterval {
  if (typeof keys === "string" || !("from" in keys)) return rangeOfKey(keys);
  const { start } = rangeOfKey(keys.from);
  if (keys.to === undefined) return { start, end: undefined };
  const end = rangeOfKey(keys.to);
  return { start, end: isCut(keys.to) ? end.end : end.start };
}

/** A key that is cut in the log can be any with this beginning. */
function rangeOfKey(key: KeyText): KeyInterval {
  return isCut(key) ? prefixRange(latin1Of(key.startsWith)) : keyAlone(latin1Of(key));
}

function isCut(key: KeyText): key is { readonly startsWith: BytesText } {
  return typeof key !== "string" && "startsWith" in key;
}

function latin1Of(text: BytesText): string {
  return bytesToLatin1(typeof text === "string" ? utf8Bytes(text) : base64Bytes(text.base64));
}
