/** `del`: deletes a key or a range of keys. */

import { type FlagSpec, switchFlag } from "../../../base/flags/flag-spec.js";
import type { FlagValues } from "../../../base/flags/flag-values.js";
import { printableName, quoteBytes } from "../../../base/go/format.js";
import { argumentBytes } from "../../../base/text/argument-bytes.js";
import { pause } from "../../../base/timers.js";
import { type KeyRange, toKeyRange } from "../../../client/bytes.js";
import type { DeleteOptions } from "../../../client/index.js";
import type { CommandContext, CommandSpec } from "../../command.js";
import { badArguments } from "../../failure.js";
import { printedCommand } from "../../history/printed-command.js";

export const delFlags: readonly FlagSpec[] = [
  switchFlag("prefix", "delete all keys that start with <key>"),
  switchFlag("prev-kv", "print the deleted key-value pairs"),
  switchFlag("from-key", "delete all keys greater than or equal to <key>"),
  switchFlag("range", "delete a range of keys without a warning and a delay"),
];

const rangeWarningDelayMs = 2_000;

interface DelArguments {
  readonly key: Uint8Array;
  readonly options: DeleteOptions;
  /**
   * The warning to print before a range is deleted that the user may not have intended. Undefined if there is
   * none.
   */
  readonly warning: string | undefined;
}

/**
 * Reads the arguments of `del`. `txn` also uses this for its lines, with another `bytesOf` to convert words
 * to bytes. Errors: CliFailure.
 */
export function readDelArguments(
  flags: FlagValues,
  positional: readonly string[],
  bytesOf: (word: string) => Uint8Array = argumentBytes,
): DelArguments {
  const [key, rangeEnd] = positional;
  if (key === undefined || positional.length > 2) {
    throw badArguments("del command needs one argument as key and an optional argument as range_end");
  }
  const prefix = flags.bool("prefix");
  const fromKey = flags.bool("from-key");
  if (prefix && fromKey) {
    throw badArguments("`--prefix` and `--from-key` cannot be set at the same time, choose one");
  }
  if (rangeEnd !== undefined && (prefix || fromKey)) {
    throw badArguments("too many arguments, only accept one argument when `--prefix` or `--from-key` is set");
  }
  const first = bytesOf(key);
  const end = rangeEnd === undefined ? undefined : bytesOf(rangeEnd);
  const warning =
    end === undefined || flags.bool("range")
      ? undefined
      : `Warning: Keys between ${quoteBytes(first)} and ${quoteBytes(end)} will be deleted. Please interrupt ` +
        "the command within next 2 seconds to cancel. You can provide `--range` flag to avoid the delay.\n";
  return { key: first, options: { rangeEnd: end, prefix, fromKey, prevKv: flags.bool("prev-kv") }, warning };
}

/** Prints the warning, if there is one, and gives the user time to interrupt. */
export async function warnOfRange(
  { warning }: DelArguments,
  host: { error(text: string): void },
): Promise<void> {
  if (warning === undefined) return;
  host.error(warning);
  await pause(rangeWarningDelayMs);
}

export const delCommand: CommandSpec = {
  use: "del [options] <key> [range_end]",
  flags: [...delFlags, switchFlag("dry-run", "list the keys that would be deleted, and delete nothing")],
  async run(context) {
    const wanted = readDelArguments(context.flags, context.positional);
    const range = toKeyRange(wanted.key, wanted.options);
    if (context.flags.bool("dry-run")) return listKeys(context, range);
    await warnOfRange(wanted, context.host);
    const session = await context.session();
    const response = await session
      .client()
      .kv.delete(wanted.key, { ...wanted.options, ...session.startClock()() });
    session.printer.print({ kind: "del", response });
    const { host } = context;
    const isRange = range.rangeEnd.length > 0;
    if (host.program !== "quorate" || !host.errorIsTerminal || !isRange || response.deleted === 0n) return;
    host.error(`To undo this: ${printedCommand(context, `undo ${response.header!.revision}`)}\n`);
  },
};

/** Only the format simple lists the keys. The others have their number. */
async function listKeys({ host, session: open }: CommandContext, { key, rangeEnd }: KeyRange): Promise<void> {
  const session = await open();
  const { kv, watches } = session.client();
  const { count, header } = await kv.get(key, { rangeEnd, countOnly: true });
  if (session.printer.format !== "simple")
    return session.printer.print({ kind: "del", response: { header, deleted: count, prevKvs: [] } });
  const get = (from: Uint8Array, page: object) =>
    kv.get(from, { ...page, keysOnly: true, revision: header!.revision });
  const { PacedReads } = await import("../../../client/changes/paced-reads.js");
  for await (const { kvs } of new PacedReads(watches.callMs).pages({ key, rangeEnd }, get))
    await host.outAndWait(kvs.map((kv) => `delete ${printableName(kv.key)}\n`).join(""));
  host.out(`Dry run, nothing was deleted: ${count} ${count === 1n ? "key" : "keys"}\n`);
}
