/**
 * The names of backups that are stored as immutable objects: in a bucket, or encrypted. They say all that a member without a private key
 * needs to continue and to prune, and nothing about keys or values. BACKUP is the name of a backup, with its series (backup-files.ts).
 *
 *   backup.BACKUP.INDEX-TERM-REVISION-SIZE-KEYS.db.gz.age   a snapshot; KEYS is the fingerprint of its recipients
 *   backup.BACKUP.SPAN-CRC.head                             a segment without entries, never encrypted: the ids of timelines and members
 *   log.BACKUP.SPAN.log.gz.age                              a segment
 *
 * SPAN is FIRST-LAST-TIME-TERM-DIGEST-REVISION-SIZE-WRITER, padded so that the segments of a backup sort in the order of the log. A week
 * has 150,000 of them. With a prefix of their own, they are listed only when they are needed. REVISION has a leading zero if the
 * segment has a rough time.
 */
import type { EpochMs, Index, Revision } from "../../../base/brand.js";
import type { AppliedPosition } from "../../../core/ports/revision-store.js";
import type { EntryId } from "./segment-format.js";

export interface SnapshotSummary {
  readonly applied: AppliedPosition;
  readonly revision: Revision;
  /** The size before compression. */
  readonly sizeBytes: number;
  /** "" if it is not encrypted. */
  readonly fingerprint: string;
}

/** Where a part of the log ends. */
export interface LogSummary {
  /** Its newest entry, or the one before it. */
  readonly last: EntryId;
  /** The revision and time of the last batch that has a revision; both are 0 if none has. */
  readonly revision: Revision;
  readonly timeMs: EpochMs;
  /** True if any batch has an `earliestMs`. */
  readonly isRough?: boolean;
  /** The size before compression. */
  readonly sizeBytes: number;
}

export interface Span {
  readonly firstIndex: Index;
  /** The hexadecimal id of a member. */
  readonly writer: string;
  readonly summary: LogSummary;
}

export const catalogPrefix = "backup.";
export const headEnding = ".head";
export const segmentEnding = /\.log\.gz(?:\.age)?$/;

export function logPrefix(backup: string): string {
  return `log.${backup}.`;
}

/** Names a snapshot object. Like `segmentObjectName`, it leaves out the codec's extension. */
export function snapshotObjectName(backup: string, summary: SnapshotSummary): string {
  const { applied, revision, sizeBytes, fingerprint } = summary;
  const fields = [applied.index, applied.term, revision, sizeBytes, fingerprint || "plain"];
  return `${catalogPrefix}${backup}.${fields.join("-")}.db`;
}

export function segmentObjectName(backup: string, span: Span): string {
  return `${logPrefix(backup)}${spanText(span)}.log`;
}

/** `checksum`: of its content, which changes at one position when the cluster learns more about itself. */
export function headObjectName(backup: string, span: Span, checksum: number): string {
  return `${catalogPrefix}${backup}.${spanText(span)}-${checksum.toString(16)}${headEnding}`;
}

function spanText({ firstIndex, writer, summary }: Span): string {
  const { last, timeMs, sizeBytes, isRough } = summary;
  const revision = `${isRough ? "0" : ""}${summary.revision}`;
  const padded = (value: number, digits: number): string => String(value).padStart(digits, "0");
  const order = [padded(firstIndex, 16), padded(last.index, 16), padded(Math.floor(timeMs), 13)];
  return [...order, last.term, last.digest?.toString(16) ?? "x", revision, sizeBytes, writer].join("-");
}

type ParsedName = { readonly backup: string } & (
  | { readonly kind: "snapshot"; readonly summary: SnapshotSummary }
  | { readonly kind: "head" | "segment"; readonly span: Span }
);

const span = String.raw`\d{16}-\d{16}-\d{13}-\d+-(?:[0-9a-f]+|x)-\d+-\d+-[0-9a-f]+`;
const patterns = {
  segment: new RegExp(String.raw`^log\.(.+)\.(${span})\.log\.gz(?:\.age)?$`),
  head: new RegExp(String.raw`^backup\.(.+)\.(${span})-[0-9a-f]+\.head$`),
  snapshot: /^backup\.(.+)\.(\d+)-(\d+)-(\d+)-(\d+)-(?:plain|([0-9a-f]+))\.db\.gz(?:\.age)?$/,
};

/** Parses the name of a backup's object; undefined for any other name. */
export function parseObjectName(name: string): ParsedName | undefined {
  for (const kind of ["segment", "head"] as const) {
    const [, backup, text] = patterns[kind].exec(name) ?? [];
    if (backup !== undefined) return { kind, backup, span: parseSpan(text!) };
  }
  const [, backup, index, term, revision, size, fingerprint = ""] = patterns.snapshot.exec(name) ?? [];
  if (backup === undefined) return undefined;
  const applied = { index: Number(index), term: Number(term) };
  const summary = { applied, revision: Number(revision), sizeBytes: Number(size), fingerprint };
  return { kind: "snapshot", backup, summary };
}

function parseSpan(text: string): Span {
  const [first, index, time, term, hex, revision, size, writer] = text.split("-");
  const digest = hex === "x" ? undefined : Number.parseInt(hex!, 16);
  const last = { index: Number(index), term: Number(term), checksum: undefined, digest };
  const isRough = /^0\d/.test(revision!);
  return {
    firstIndex: Number(first),
    writer: writer!,
    summary: { last, revision: Number(revision), timeMs: Number(time), isRough, sizeBytes: Number(size) },
  };
}
