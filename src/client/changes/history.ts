/** The past changes of some keys: those that the cluster has, and before them the compacted ones. */
import { latin1ToBytes, zeroByte } from "../../base/bytes.js";
import {
  intervalOf,
  type KeyInterval,
  KeySet,
  type KeySpan,
  keyAfter,
  oneKey,
  overlap,
  prefixSpan,
  rangeOf,
} from "../../base/collections/key-interval.js";
import { ChangeError } from "./change-error.js";
import type { ChangeSource, RevisionPart } from "./change-source.js";
import { merged } from "./merge.js";

export interface CompactedChanges {
  /** The compacted ones of these changes. Returns the revision from which the cluster has the rest. */
  changes(spans: readonly KeySpan[], from: bigint, to: bigint): AsyncGenerator<RevisionPart, bigint>;
  /** The runs of compacted revisions down to `from` that can be read, the newest first. */
  runsBack(from: bigint): AsyncIterable<readonly [from: bigint, to: bigint]>;
}

export interface History {
  /** The ranges, in ascending order. No two overlap, and there is at least one. */
  readonly spans: readonly KeySpan[];
  readonly source: ChangeSource;
  /** The revisions before `source.first`. Without it, reading one of them is an error. */
  readonly compacted?: CompactedChanges;
}

/** Joins the ranges of permissions into those that requests can name. */
export function joinedSpans(permissions: readonly KeySpan[]): readonly KeySpan[] {
  return new KeySet(permissions.map(rangeOf)).ranges.map(spanOf);
}

function spanOf({ start, end }: KeyInterval): KeySpan {
  // A permission for one key covers no range, however short.
  if (end === keyAfter(start)) return oneKey(latin1ToBytes(start));
  return { key: latin1ToBytes(start), rangeEnd: end === undefined ? zeroByte : latin1ToBytes(end) };
}

/** The keys that are in one of `spans` and in one of `others`. */
export function commonSpans(spans: readonly KeySpan[], others: readonly KeySpan[]): readonly KeySpan[] {
  const parts = spans.flatMap((span) => others.map((other) => overlap(intervalOf(span), intervalOf(other))));
  return parts.filter((part) => part !== undefined).map(spanOf);
}

/** The part of its keys that begins with `prefix`. There must be one. */
export function narrowed(history: History, prefix: Uint8Array): History {
  return { ...history, spans: commonSpans(history.spans, [prefixSpan(prefix)]) };
}

/** The changes in all its spans, oldest first. Errors: those of the source. */
export async function* changesOf(
  { source, compacted, spans }: History,
  from: bigint,
  to: bigint,
): AsyncGenerator<RevisionPart> {
  const next = compacted === undefined ? from : yield* compacted.changes(spans, from, to);
  if (next < source.first && next <= to)
    throw new ChangeError(
      "compacted",
      `revision ${from} is compacted: the history begins at revision ${source.first}`,
    );
  const streams = spans.map((span) => source.changes(span, next, to));
  yield* merged(streams, (a, b) => a.revision < b.revision);
}

/** The runs of revisions down to `from` that can be read, the newest first. A run may be empty. */
export async function* runsBack(
  { source, compacted }: History,
  from: bigint,
): AsyncGenerator<readonly [from: bigint, to: bigint]> {
  yield [from > source.first ? from : source.first, source.last];
  if (compacted !== undefined) yield* compacted.runsBack(from);
}

/** Errors: ChangeError unless these revisions have existed. */
export function requireRevisions({ last }: ChangeSource, from: bigint, to: bigint): void {
  if (to > last) throw new ChangeError("no-revision", `there is no revision ${to}: the newest is ${last}`);
  if (from < 2n) throw new ChangeError("no-revision", "the history begins at revision 2");
}
