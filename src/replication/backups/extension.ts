/** Backups of the cluster: snapshots, and the log between them (backups.ts). */

import type { Extension } from "../../server/extension.js";
import { flag } from "../../server/flags/flag-spec.js";
import { localDisk } from "../../storage/backups/backup-disk.js";
import { openBackups } from "./open-backups.js";

export const archives: Extension = {
  flags: {
    title: "Backups",
    flags: [
      flag(
        "backup-dir",
        "string",
        "",
        "Directory for snapshots and the log archive (point-in-time recovery). Empty: no backups.",
      ),
      flag("backup-interval", "duration", "24h", "Time between two snapshots."),
      flag("backup-keep", "uint", "7", "Number of snapshots to keep, with the log after them."),
    ],
  },
  configure: (values) => {
    const options = {
      directory: values.text("backup-dir"),
      intervalMs: values.positive("backup-interval"),
      kept: values.positive("backup-keep"),
      name: values.text("name"),
    };
    return (context) =>
      options.directory === ""
        ? {}
        : { backups: (member) => openBackups(options, member, { ...context, disk: localDisk }) };
  },
};
