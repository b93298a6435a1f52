import type { BackupsDeps } from "../../../src/extensions/backups/ports.js";

/** For backups of a cluster that no restored one replaces. */
export const neverReplaced: BackupsDeps["replacement"] = {
  isFound: false,
  admitsBackups: async () => true,
  report: () => ({}),
};
