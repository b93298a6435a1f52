/** `limit`: sets, lists and removes what users and prefixes may use. */

import { type FlagSpec, intFlag, textFlag } from "../../../base/flags/flag-spec.js";
import type { FlagValues } from "../../../base/flags/flag-values.js";
import { argumentBytes } from "../../../base/text/argument-bytes.js";
import { bytesAsText } from "../../../base/text/printed-text.js";
import type { LimitSubject, LimitUse } from "../../../client/index.js";
import { type CommandContext, type CommandSpec, type Subcommand, subcommands } from "../../command.js";
import { badArguments } from "../../failure.js";

const flags: readonly FlagSpec[] = [
  intFlag("keys", "most keys"),
  textFlag("bytes", "maximum bytes of keys and values, for example 500MiB"),
  intFlag("requests", "rate limit: requests per second at each member"),
];

const multipliers: Readonly<Record<string, bigint>> = {
  "": 1n,
  KiB: 1n << 10n,
  MiB: 1n << 20n,
  GiB: 1n << 30n,
};

/** Errors: CliFailure. */
function readBytes(text: string): bigint {
  const [, digits, unit] = /^(\d{1,15})(|KiB|MiB|GiB)$/.exec(text) ?? [];
  if (digits === undefined)
    throw badArguments(`--bytes is a number, or one with KiB, MiB or GiB, not ${JSON.stringify(text)}`);
  return BigInt(digits) * multipliers[unit!]!;
}

/** Returns undefined if the flag is not given. Errors: CliFailure. */
function readCount(values: FlagValues, name: string): bigint | undefined {
  if (!values.isGiven(name)) return undefined;
  const count = values.int(name);
  if (count < 0n) throw badArguments(`--${name} must not be negative`);
  return count;
}

/** Reads `user <name>` or `prefix <prefix>`. Errors: CliFailure. */
function readSubject({ positional }: CommandContext, command: string): LimitSubject {
  const [kind, name, ...rest] = positional;
  if (name === undefined || rest.length > 0 || (kind !== "user" && kind !== "prefix"))
    throw badArguments(`limit ${command} command requires "user" or "prefix", and its name`);
  return kind === "user" ? { user: name } : { prefix: argumentBytes(name) };
}

const setCommand: Subcommand = {
  use: "set [options] user|prefix <name>",
  summary: "Limits keys, bytes or requests of a user or a prefix",
  description: `Limits what a user, or everybody below a prefix, may use. This replaces earlier limits of the same name.

Writes above a key or byte limit are rejected, unless they free space. A user uses all keys that it may write. Each
member counts requests by itself.

$ quorate limit set prefix app/ --keys 10000 --bytes 500MiB
$ quorate limit set user app --requests 100`,
  flags,
  async run(context) {
    const subject = readSubject(context, "set");
    const { flags: values } = context;
    const maxima = {
      keys: readCount(values, "keys"),
      bytes: values.isGiven("bytes") ? readBytes(values.text("bytes")) : undefined,
      requestsPerSecond: readCount(values, "requests"),
    };
    if (Object.values(maxima).every((max) => max === undefined))
      throw badArguments("limit set command requires --keys, --bytes or --requests");
    const session = await context.session();
    const response = await session.client().limits.set(subject, maxima);
    session.printer.print({ kind: "done", text: "Limit set", response });
  },
};

const removeCommand: Subcommand = {
  use: "remove user|prefix <name>",
  summary: "Removes the limits of a user or a prefix",
  async run(context) {
    const subject = readSubject(context, "remove");
    const session = await context.session();
    const response = await session.client().limits.remove(subject);
    session.printer.print({ kind: "done", text: "Limit removed", response });
  },
};

const listCommand: Subcommand = {
  use: "list",
  summary: "Prints all limits, and what is used",
  async run(context) {
    if (context.positional.length > 0) throw badArguments("limit list command requires no arguments");
    const session = await context.session();
    const { limits } = await session.client().limits.list();
    const shown = limits.map(shownLimit);
    session.printer.print({
      kind: "rows",
      header: ["kind", "name", "keys", "most keys", "bytes", "most bytes", "most requests a second"],
      rows: shown.map(({ kind, name, keys, keysMax, bytes, bytesMax, requestsPerSecondMax }) =>
        [kind, name, keys, keysMax, bytes, bytesMax, requestsPerSecondMax].map((cell) => String(cell ?? "-")),
      ),
      data: { limits: shown },
    });
  },
};

/** Numbers above 2⁵³ lose digits, which no store reaches. */
function shownLimit({ limit, keys, bytes }: LimitUse) {
  const numberOf = (max: bigint | undefined): number | undefined =>
    max === undefined ? undefined : Number(max);
  const { $case: kind, value = "" } = limit?.subject ?? {};
  return {
    kind,
    name: typeof value === "string" ? value : bytesAsText(value),
    keys: Number(keys),
    keysMax: numberOf(limit?.keys),
    bytes: Number(bytes),
    bytesMax: numberOf(limit?.bytes),
    requestsPerSecondMax: numberOf(limit?.requestsPerSecond),
  };
}

export const limitCommand: CommandSpec = {
  use: "limit <subcommand>",
  children: subcommands(setCommand, removeCommand, listCommand),
};
