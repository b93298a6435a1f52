/** `snapshot`: saves a member's store, and makes members from such a file. etcd has the two parts in two programs. */

import type { CommandEntry, CommandSpec } from "../../command.js";
import { snapshotExamples } from "./snapshot-examples.js";

const save: CommandEntry = {
  name: "save",
  summary: "Saves a snapshot of one member to a file",
  load: async () => (await import("./snapshot-save.js")).snapshotSaveCommand,
};

const status: CommandEntry = {
  name: "status",
  summary: "Checks a snapshot and prints its hash, revision and size",
  load: async () => (await import("./snapshot-status.js")).snapshotStatusCommand,
};

const restore: CommandEntry = {
  name: "restore",
  summary: "Restores the data directory of a member from a snapshot",
  load: async () => (await import("./snapshot-restore.js")).snapshotRestoreCommand,
};

function snapshotSpec(...children: readonly CommandEntry[]): CommandSpec {
  return { use: "snapshot <subcommand>", children };
}

export const snapshotCommands = {
  quorate: { ...snapshotSpec(save, status, restore), examples: snapshotExamples },
  etcdctl: { ...snapshotSpec(save), examples: snapshotExamples },
  etcdutl: snapshotSpec(status, restore),
} as const;
