/** What `history`, `undo` and `undelete` begin with: which keys they are about, and where the changes come from. */
import {
  intervalOf,
  type KeySpan,
  oneKey,
  overlap,
  prefixSpan,
} from "../../base/collections/key-interval.js";
import { switchFlag } from "../../base/flags/flag-spec.js";
import type { FlagValues } from "../../base/flags/flag-values.js";
import { argumentBytes } from "../../base/text/argument-bytes.js";
import type { CommandContext } from "../command.js";
import { merged } from "../exchange/merge.js";
import { badArguments, cliError } from "../failure.js";
import type { ChangeSource, RevisionPart } from "./change-source.js";
import { ClusterChanges } from "./cluster-changes.js";
import { CompactedHistory } from "./compacted-history.js";
import { type ReadableKeys, readableKeys, spanOf } from "./readable-keys.js";

export interface History extends ReadableKeys {
  readonly source: ChangeSource;
  /** The revisions before `source.first`. Dispose of it after the last read. */
  readonly compacted: CompactedHistory;
}

export const prefixFlag = switchFlag("prefix", "all keys that start with the given key");

/** The keys that an argument and --prefix name; undefined for none. Errors: CliFailure. */
export function namedKeys(key: string | undefined, flags: FlagValues): KeySpan | undefined {
  if (flags.bool("prefix")) {
    if (key === undefined) throw badArguments("--prefix needs a key");
    return prefixSpan(argumentBytes(key));
  }
  if (key === "") throw badArguments("the key is empty");
  return key === undefined ? undefined : oneKey(argumentBytes(key));
}

/** `named`: undefined for all keys that the user may read. Errors: CliFailure, QuorateClientError. */
export async function openHistory(context: CommandContext, named: KeySpan | undefined): Promise<History> {
  const session = await context.session();
  const keys = named === undefined ? await readableKeys(session) : { spans: [named], isRestricted: false };
  const source = await ClusterChanges.open(session.client(), keys.spans[0]!.key);
  return { ...keys, source, compacted: new CompactedHistory(context, source.first) };
}

/** The part of its keys that begins with `prefix`. There must be one. */
export function narrowed(history: History, prefix: Uint8Array): History {
  const parts = history.spans.map((span) => overlap(intervalOf(span), intervalOf(prefixSpan(prefix))));
  return { ...history, spans: parts.filter((part) => part !== undefined).map(spanOf) };
}

/** The changes in all its spans, oldest first. Errors: those of the source. */
export async function* changesOf(
  { source, compacted, spans }: History,
  from: bigint,
  to: bigint,
): AsyncGenerator<RevisionPart> {
  const next = yield* compacted.changes(spans, from, to);
  const streams = spans.map((span) => source.changes(span, next, to));
  yield* merged(streams, (a, b) => a.revision < b.revision);
}

/** The runs of revisions down to `from` that can be read, the newest first. A run may be empty. */
export async function* runsBack(
  { source, compacted }: History,
  from: bigint,
): AsyncGenerator<readonly [from: bigint, to: bigint]> {
  yield [from > source.first ? from : source.first, source.last];
  yield* compacted.runsBack(from);
}

/** Errors: CliFailure unless these revisions have existed. */
export function requireRevisions({ last }: ChangeSource, from: bigint, to: bigint): void {
  if (to > last) throw cliError(`there is no revision ${to}: the newest is ${last}`);
  if (from < 2n) throw cliError("the history begins at revision 2");
}
