/** `undelete`: brings a deleted key back. */

import { equalBytes } from "../../../base/bytes.js";
import { printableName } from "../../../base/go/format.js";
import { argumentBytes } from "../../../base/text/argument-bytes.js";
import { compare, GrpcCode, isClientError, put } from "../../../client/index.js";
import type { CommandSpec } from "../../command.js";
import { type CliFailure, cliError, onlyArgument } from "../../failure.js";

export const undeleteCommand: CommandSpec = {
  use: "undelete <key>",
  description: `Writes a deleted key again, with the value that it had last. That works until a compaction removes its history. It refuses a key
that had a lease, such as a lock, because that key would never expire.`,
  async run({ positional, host, session: open }) {
    const key = argumentBytes(onlyArgument(positional, "undelete command needs one key"));
    const session = await open();
    const client = session.client();
    const clock = session.startClock();
    const refuse = (reason: string): CliFailure => cliError(`${printableName(key)} ${reason}`);
    // The member that answers has every change now, which the list does not wait for.
    const { count } = await client.kv.get(key, { ...clock(), countOnly: true });
    if (count > 0n) throw refuse("exists");
    const { entries } = await client.keys.list(key, { ...clock(), exact: true, deleted: true });
    const [entry] = entries;
    const gone = refuse("has no history: it never existed, or a compaction has removed it");
    if (entry === undefined || !equalBytes(entry.name, key)) throw gone;
    // The newest change is the deletion.
    const { kvs } = await client.kv
      .get(key, { ...clock(), revision: entry.modRevision - 1n })
      .catch((error: unknown) => {
        throw isClientError(error, GrpcCode.OutOfRange) ? gone : error;
      });
    const [before] = kvs;
    if (before === undefined) throw gone;
    if (before.lease !== 0n)
      throw refuse(
        `had a lease, and would never expire without it. Let its program write it again, or read its value with "get --rev ${entry.modRevision - 1n}"`,
      );
    const { succeeded } = await client
      .txn()
      .if(compare(key, "version", "=", 0))
      .then(put(key, before.value))
      .commit(clock());
    if (!succeeded) throw refuse("exists");
    host.out(`${printableName(key)} is back, as it was at revision ${entry.modRevision - 1n}\n`);
  },
};
