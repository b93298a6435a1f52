/** `hashkv`: prints the hash of the keys in a snapshot, which `endpoint hashkv` prints for a running member. */
import { intFlag } from "../../../base/flags/flag-spec.js";
import { snapshotHash } from "../../../storage/etcd/snapshot-hash.js";
import type { CommandSpec } from "../../command.js";
import { cliError } from "../../failure.js";
import { printFromFile } from "../../snapshot-file.js";

export const hashKvCommand: CommandSpec = {
  use: "hashkv <filename>",
  flags: [intFlag("rev", "hash up to this revision (0: the latest)")],
  async run(context) {
    const { positional, flags } = context;
    const [path] = positional;
    if (path === undefined || positional.length !== 1) {
      throw cliError(`accepts 1 arg(s), received ${positional.length}`);
    }
    const revision = flags.number("rev");
    await printFromFile(context, path, (file) => ({
      kind: "fileHash",
      result: snapshotHash(file, revision),
    }));
  },
};
