/**
 * The calls that this folder makes. The commands pass a `QuorateClient`, and the dashboard makes them through the JSON API, so both
 * follow the same rules. Nothing here may need Node.js.
 */
import type { RangeResponse, StatusResponse, WatchResponse } from "../../gen/etcdserver.js";
import type { CallOptions } from "../options.js";
import type { GetOptions } from "../services/operation.js";
import type { Timelines } from "../services/timelines.js";
import type { TxnBuilder } from "../services/txn.js";

/** Errors of all calls: QuorateClientError. */
export interface StoreClient {
  readonly kv: {
    get(key: Uint8Array, options: GetOptions & Pick<CallOptions, "timeoutMs">): Promise<RangeResponse>;
  };
  readonly leases: { timeToLive(id: bigint): Promise<{ readonly TTL: bigint }> };
  readonly maintenance: {
    status(): Promise<Pick<StatusResponse, "version" | "dbSizeQuota" | "dbSizeInUse">>;
  };
  readonly timelines: Pick<Timelines, "check">;
  readonly watches: {
    readonly callMs: number;
    replay(key: Uint8Array, rangeEnd: Uint8Array, startRevision: bigint): AsyncIterable<WatchResponse>;
  };
  txn(): TxnBuilder;
}
