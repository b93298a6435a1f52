/** The keys of a permission on the command line: `<key> [endkey]`, --prefix, --from-key. */

import { zeroByte } from "../../../base/bytes.js";
import { type FlagSpec, switchFlag } from "../../../base/flags/flag-spec.js";
import type { FlagValues } from "../../../base/flags/flag-values.js";
import { argumentBytes } from "../../../base/text/argument-bytes.js";
import { type KeyRange, toKeyRange } from "../../../client/bytes.js";
import { badArguments } from "../../failure.js";

export const rangeFlags: readonly FlagSpec[] = [
  switchFlag("prefix", "all keys that start with <key>"),
  switchFlag("from-key", "all keys greater than or equal to <key>"),
];

/** Reads `<key> [endkey]` and the flags. An empty key alone stands for the smallest key. Errors: CliFailure. */
export function readRange(flags: FlagValues, key: string, end: string | undefined): KeyRange {
  const [prefix, fromKey] = [flags.bool("prefix"), flags.bool("from-key")];
  // Like etcdctl, ignore the end of a range that has an empty key.
  const rangeEnd = key === "" ? undefined : end;
  if (rangeEnd !== undefined && prefix) throw badArguments("unexpected endkey argument with --prefix flag");
  if (rangeEnd !== undefined && fromKey)
    throw badArguments("unexpected endkey argument with --from-key flag");
  if (prefix && fromKey) throw badArguments("--from-key and --prefix flags are mutually exclusive");
  const first = argumentBytes(key);
  if (prefix || fromKey) return toKeyRange(first, { prefix, fromKey });
  const last = rangeEnd === undefined ? undefined : argumentBytes(rangeEnd);
  return toKeyRange(key === "" ? zeroByte : first, { rangeEnd: last });
}
