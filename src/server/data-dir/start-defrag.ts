/**
 * Gives free space back to the file system at the start, if there is enough of it (--bootstrap-defrag-threshold-megabytes).
 * The member serves meanwhile; etcd defragments first.
 */

import { StoreError } from "../../base/etcd/errors.js";
import type { Logger } from "../../base/logger.js";
import type { Upkeep } from "../../member/contract.js";

const caller = "server/start-defrag";

export async function defragAtStart(
  thresholdBytes: number,
  { upkeep, logger }: { readonly upkeep: Pick<Upkeep, "status" | "defragment">; readonly logger: Logger },
): Promise<void> {
  if (thresholdBytes === 0) return;
  const { storeBytes, storeBytesInUse } = upkeep.status();
  const fields = {
    "current-db-size-bytes": storeBytes,
    "current-db-size-in-use-bytes": storeBytesInUse,
    "threshold-bytes": thresholdBytes,
  };
  if (storeBytes - storeBytesInUse < thresholdBytes) {
    logger.info(caller, "Skipping defragmentation", fields);
    return;
  }
  logger.info(caller, "defragmenting", fields);
  try {
    await upkeep.defragment();
  } catch (error) {
    // The member stops, or is receiving another store.
    if (!(error instanceof StoreError)) throw error;
    logger.warn(caller, "aborted the defragmentation at startup", { error: error.message });
  }
}
