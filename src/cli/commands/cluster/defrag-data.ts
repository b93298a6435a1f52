/** `etcdutl defrag`: gives free space back to the file system while the member is not running. */

import { statSync } from "node:fs";
import { join } from "node:path";
import { RefusalError, StoreError } from "../../../base/etcd/errors.js";
import { requiredFlag } from "../../../base/flags/flag-spec.js";
import { silentLogger } from "../../../base/logger.js";
import { defragmentClosedStore } from "../../../server/data-dir/closed-store.js";
import type { CommandSpec } from "../../command.js";
import { cliError } from "../../failure.js";
import { loggerOf } from "../../global-flags.js";

export const defragDataCommand: CommandSpec = {
  use: "defrag --data-dir {directory}",
  flags: [requiredFlag("data-dir", "data directory of the member")],
  async run({ flags, host }) {
    const dataDir = flags.text("data-dir");
    const directory = join(dataDir, "member", "store");
    try {
      // Opening it would create an empty store.
      statSync(directory);
      await defragmentClosedStore(directory, { ...silentLogger, ...loggerOf(host) });
    } catch (error) {
      if (!(error instanceof Error)) throw error;
      const isExpected = error instanceof StoreError || error instanceof RefusalError || "syscall" in error;
      if (!isExpected) throw error;
      const text = `Failed to defragment etcd data[${dataDir}] (${error.message})`;
      throw cliError(text);
    }
  },
};
