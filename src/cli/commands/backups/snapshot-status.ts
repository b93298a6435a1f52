/** `snapshot status`: checks a snapshot and prints its hash, revision and size. */
import { snapshotStatus } from "../../../storage/etcd/snapshot-status.js";
import type { CommandSpec } from "../../command.js";
import { onlyArgument } from "../../failure.js";
import { printFromFile } from "../../snapshot-file.js";

export const snapshotStatusCommand: CommandSpec = {
  use: "status <filename>",
  async run(context) {
    const path = onlyArgument(context.positional, "snapshot status requires exactly one argument");
    await printFromFile(context, path, (file) => ({ kind: "snapshotStatus", status: snapshotStatus(file) }));
  },
};
