/** What `history`, `undo` and `undelete` begin with: which keys they are about, and where the changes come from. */
import { type KeySpan, oneKey, prefixSpan } from "../../base/collections/key-interval.js";
import { switchFlag } from "../../base/flags/flag-spec.js";
import type { FlagValues } from "../../base/flags/flag-values.js";
import { argumentBytes } from "../../base/text/argument-bytes.js";
import { ClusterChanges } from "../../client/changes/cluster-changes.js";
import type { History } from "../../client/changes/history.js";
import type { CommandContext } from "../command.js";
import { badArguments } from "../failure.js";
import { CompactedHistory } from "./compacted-history.js";
import { type ReadableKeys, readableKeys } from "./readable-keys.js";

export interface HistoryWithBackups extends History, ReadableKeys {
  /** Dispose of it after the last read. */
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
export async function openHistory(
  context: CommandContext,
  named: KeySpan | undefined,
): Promise<HistoryWithBackups> {
  const session = await context.session();
  const keys = named === undefined ? await readableKeys(session) : { spans: [named], isRestricted: false };
  const source = await ClusterChanges.open(session.client(), keys.spans[0]!.key);
  return { ...keys, source, compacted: new CompactedHistory(context, source.first) };
}
