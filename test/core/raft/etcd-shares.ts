import type { RaftShares } from "../../../src/core/raft/config.js";

/** As etcd-raft by default: no bounds, and apply waits for the own disk. */
export const etcdShares: RaftShares = {
  unsyncedBytesMax: 0,
  uncommittedBytesMax: Number.POSITIVE_INFINITY,
  inflightBytesMax: Number.POSITIVE_INFINITY,
};
