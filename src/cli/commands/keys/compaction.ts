/** `compaction`: removes old history. */
import { switchFlag } from "../../../base/flags/flag-spec.js";
import { parseInteger } from "../../../base/go/values.js";
import type { CommandSpec } from "../../command.js";
import { cliError, onlyArgument, orFail } from "../../failure.js";

export const compactionCommand: CommandSpec = {
  use: "compaction [options] <revision>",
  flags: [switchFlag("physical", "wait until the old revisions are removed from disk")],
  async run({ flags, host, positional, session: open }) {
    const text = onlyArgument(positional, "compaction command needs 1 argument");
    const revision = orFail(() => parseInteger(text, "int", 10), cliError);
    const session = await open();
    const options = { physical: flags.bool("physical"), ...session.startClock()() };
    await session.client().kv.compact(revision, options);
    host.out(`compacted revision ${revision}\n`);
  },
};
