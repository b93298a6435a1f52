/** `get`: reads a key or a range of keys. */

import { type FlagSpec, intFlag, switchFlag, textFlag } from "../../../base/flags/flag-spec.js";
import type { FlagValues } from "../../../base/flags/flag-values.js";
import { argumentBytes } from "../../../base/text/argument-bytes.js";
import type { GetOptions, RangeChunk, RangeResponse } from "../../../client/index.js";
import { type CommandContext, type CommandSpec, isSerializable } from "../../command.js";
import { badArguments, CliFailure, ExitCode } from "../../failure.js";

const sortOrders = { ASCEND: "ascend", DESCEND: "descend" } as const;
const sortTargets: Readonly<Record<string, GetOptions["sortBy"]>> = {
  CREATE: "create",
  KEY: "key",
  MODIFY: "mod",
  VALUE: "value",
  VERSION: "version",
};

export const getFlags: readonly FlagSpec[] = [
  textFlag("consistency", "l: linearizable, s: serializable (local data of the member)", "l"),
  { ...textFlag("order", "ASCEND or DESCEND"), choices: Object.keys(sortOrders) },
  { ...textFlag("sort-by", "CREATE, KEY, MODIFY, VALUE or VERSION"), choices: Object.keys(sortTargets) },
  intFlag("limit", "maximum number of results (0: all)"),
  switchFlag("prefix", "all keys that start with <key>"),
  switchFlag("from-key", "all keys greater than or equal to <key>"),
  intFlag("rev", "read the store as of this revision"),
  switchFlag("keys-only", "print only the keys"),
  switchFlag("count-only", "print only the number of keys (with -w fields)"),
  switchFlag("print-value-only", "print only the values (with -w simple)"),
  intFlag("min-create-rev", "only keys created at or after this revision"),
  intFlag("max-create-rev", "only keys created at or before this revision"),
  intFlag("min-mod-rev", "only keys last changed at or after this revision"),
  intFlag("max-mod-rev", "only keys last changed at or before this revision"),
  switchFlag("stream", "receive the response in parts (RangeStream)"),
];

interface GetArguments {
  readonly key: Uint8Array;
  readonly options: GetOptions;
}

/**
 * Reads the arguments of `get`. `txn` also uses this for its lines, with another `bytesOf` to convert words
 * to bytes. Errors: CliFailure.
 */
export function readGetArguments(
  flags: FlagValues,
  positional: readonly string[],
  bytesOf: (word: string) => Uint8Array = argumentBytes,
): GetArguments {
  const [key, rangeEnd] = positional;
  if (key === undefined) {
    throw badArguments("get command needs one argument as key and an optional argument as range_end");
  }
  const prefix = flags.bool("prefix");
  const fromKey = flags.bool("from-key");
  if (prefix && fromKey) {
    throw badArguments("`--prefix` and `--from-key` cannot be set at the same time, choose one");
  }
  if (flags.bool("keys-only") && flags.bool("count-only")) {
    throw badArguments("`--keys-only` and `--count-only` cannot be set at the same time, choose one");
  }
  const serializable = isSerializable(flags.text("consistency"));
  if (rangeEnd !== undefined && (prefix || fromKey)) {
    throw badArguments("too many arguments, only accept one argument when `--prefix` or `--from-key` is set");
  }
  const options: GetOptions = {
    rangeEnd: rangeEnd === undefined ? undefined : bytesOf(rangeEnd),
    prefix,
    fromKey,
    limit: flags.int("limit"),
    revision: atLeastZero(flags.int("rev")),
    order: readSorting(flags.text("order"), sortOrders, "order"),
    sortBy: readSorting(flags.text("sort-by"), sortTargets, "target"),
    serializable,
    keysOnly: flags.bool("keys-only"),
    countOnly: flags.bool("count-only"),
    ...readRevisionBounds(flags),
  };
  return { key: bytesOf(key), options };
}

function atLeastZero(value: bigint): bigint {
  return value > 0n ? value : 0n;
}

function readSorting<Value>(
  text: string,
  values: Readonly<Record<string, Value>>,
  what: string,
): Value | undefined {
  const name = text.toUpperCase();
  if (name === "" || Object.hasOwn(values, name)) return values[name];
  throw new CliFailure(ExitCode.BadFeature, `bad sort ${what} ${text}`);
}

function readRevisionBounds(flags: FlagValues) {
  const [minCreate, maxCreate] = [flags.int("min-create-rev"), flags.int("max-create-rev")];
  const [minMod, maxMod] = [flags.int("min-mod-rev"), flags.int("max-mod-rev")];
  if (maxCreate > 0n && minCreate > maxCreate) {
    const text = `getMinCreateRev(=${minCreate}) > getMaxCreateRev(=${maxCreate})`;
    throw new CliFailure(ExitCode.BadFeature, text);
  }
  if (maxMod > 0n && minMod > maxMod) {
    throw new CliFailure(ExitCode.BadFeature, `getMinModRev(=${minMod}) > getMaxModRev(=${maxMod})`);
  }
  return {
    minCreateRevision: atLeastZero(minCreate),
    maxCreateRevision: atLeastZero(maxCreate),
    minModRevision: atLeastZero(minMod),
    maxModRevision: atLeastZero(maxMod),
  };
}

export const getCommand: CommandSpec = {
  use: "get [options] <key> [range_end]",
  flags: getFlags,
  async run(context) {
    const { flags } = context;
    const wanted = readGetArguments(flags, context.positional);
    const { printer } = await context.session();
    const response = await read(context, wanted);
    if (flags.bool("count-only") && printer.format !== "fields") {
      throw badArguments("--count-only is only for `--write-out=fields`");
    }
    const valueOnly = flags.bool("print-value-only");
    if (valueOnly && printer.format !== "simple") {
      throw badArguments("print-value-only is only for `--write-out=simple`");
    }
    printer.print({ kind: "get", response, valueOnly });
  },
};

async function read(context: CommandContext, { key, options }: GetArguments): Promise<RangeResponse> {
  const session = await context.session();
  const callOptions = session.startClock()();
  const { kv } = session.client();
  if (!context.flags.bool("stream")) return kv.get(key, { ...options, ...callOptions });
  const whole: RangeChunk = { header: undefined, kvs: [], more: false, count: 0n };
  for await (const chunk of kv.rangeStream(key, { ...options, ...callOptions })) {
    whole.header ??= chunk.header;
    for (const kv of chunk.kvs) whole.kvs.push(kv);
    whole.more ||= chunk.more;
    if (chunk.count > 0n) whole.count = chunk.count;
  }
  // One of the chunks has the header.
  return { ...whole, header: whole.header! };
}
