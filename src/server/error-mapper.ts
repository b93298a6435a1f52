/** Translates errors of a call into the gRPC status for the client, and stops the member if its data is damaged. */

import { DamageError, storeError } from "../base/etcd/errors.js";
import type { Logger } from "../base/logger.js";
import type { ErrorMapper } from "../http2/rpc.js";
import { toRpcStatus } from "../net/api/error-table.js";

const caller = "api";

/** The error mapper of services that do not read from the store. Unexpected errors are logged. */
export function errorMapper(logger: Logger): ErrorMapper {
  return (error) =>
    toRpcStatus(error, (unexpected) => {
      const text =
        unexpected instanceof Error ? (unexpected.stack ?? unexpected.message) : String(unexpected);
      logger.error(caller, "unexpected failure of a request", { error: text });
    });
}

/**
 * The error mapper of services that read from the store. If a read finds damaged data, the member stops: later reads would fail too, and more
 * data may be damaged. The client gets the error "server stopped", so it retries on another member.
 */
export function damageStops(mapError: ErrorMapper, fail: (error: unknown) => void): ErrorMapper {
  return (error) => {
    if (!(error instanceof DamageError)) return mapError(error);
    fail(error);
    return mapError(storeError("Stopped"));
  };
}
