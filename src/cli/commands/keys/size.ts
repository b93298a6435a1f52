/** `size`: what fills the store, folder by folder. */

import { intFlag } from "../../../base/flags/flag-spec.js";
import { printableName } from "../../../base/go/format.js";
import { argumentBytes } from "../../../base/text/argument-bytes.js";
import { bytesText } from "../../../base/text/quantities.js";
import { KeyListOrder } from "../../../gen/quorate.js";
import type { CommandSpec } from "../../command.js";
import { badArguments } from "../../failure.js";

export const sizeCommand: CommandSpec = {
  use: "size [options] [prefix]",
  description: `Shows the space used below a prefix, the largest folder first. A compaction frees the history: old values, and keys that are
deleted.

$ quorate size
$ quorate size /registry/`,
  flags: [intFlag("limit", "maximum number of folders and keys to print", 20n)],
  async run({ positional, flags, session: open }) {
    if (positional.length > 1) throw badArguments("size command accepts one prefix");
    const session = await open();
    const client = session.client();
    const clock = session.startClock();
    const [list, status] = await Promise.all([
      client.keys.list(argumentBytes(positional[0] ?? ""), {
        ...clock(),
        delimiter: argumentBytes("/"),
        order: KeyListOrder.SIZE,
        limit: flags.int("limit"),
        deleted: true,
      }),
      client.maintenance.status(clock()),
    ]);
    const rows = list.entries.map(({ name, keys, bytes, historyBytes }) => ({
      name: printableName(name),
      keys: Number(keys),
      bytes: Number(bytes),
      historyBytes: Number(historyBytes),
    }));
    const { keys = 0n, bytes = 0n, historyBytes = 0n } = list.total ?? {};
    const all = { keys: Number(keys), bytes: Number(bytes), historyBytes: Number(historyBytes) };
    const store = { usedBytes: Number(status.dbSizeInUse), quotaBytes: Number(status.dbSizeQuota) };
    const left = Number(list.entryCount) - rows.length;
    session.printer.print({
      kind: "rows",
      header: ["prefix or key", "keys", "size", "history"],
      rows: [...rows, { name: left > 0 ? `all, with ${left} more` : "all", ...all }].map((row) => [
        row.name,
        String(row.keys),
        bytesText(row.bytes),
        bytesText(row.historyBytes),
      ]),
      data: { entries: rows, all, store },
    });
  },
};
