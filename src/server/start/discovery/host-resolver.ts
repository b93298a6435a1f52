/** Resolves the host names of members. A name is often unknown until its machine or container has started. */
import { lookup } from "node:dns/promises";
import { formatDurationMs } from "../../../base/go/values.js";
import type { Logger } from "../../../base/logger.js";
import { pause } from "../../../base/timers.js";
import { ConfigError } from "../../flags/config-error.js";

/** Returns all IP addresses of a host name. An IP address is returned as it is. */
export type ResolveHost = (host: string) => Promise<readonly string[]>;

/** Both times are etcd's. */
const resolveTimeoutMs = 30_000;
const retryIntervalMs = 1_000;

/** Returns a resolver that waits up to 30 s for host names that are not known yet, or until `stopSignal` aborts. */
export function patientResolver(stopSignal: AbortSignal, log: Logger): ResolveHost {
  const signal = AbortSignal.any([stopSignal, AbortSignal.timeout(resolveTimeoutMs)]);
  return retryingResolver({ retryIntervalMs, signal }, { lookup: lookupAll, log });
}

/** Asks the system once. */
export async function lookupAll(host: string): Promise<readonly string[]> {
  return (await lookup(host, { all: true })).map(({ address }) => address);
}

/** The same until `signal` aborts. Then it throws ConfigError with the reason of the last failure. */
export function retryingResolver(
  { retryIntervalMs, signal }: { readonly retryIntervalMs: number; readonly signal: AbortSignal },
  { lookup, log }: { readonly lookup: ResolveHost; readonly log: Logger },
): ResolveHost {
  return async (host) => {
    let reason = "no answer";
    while (!signal.aborted) {
      try {
        return await Promise.race([rejectOnAbort(signal), lookup(host)]);
      } catch (error) {
        if (signal.aborted) break;
        reason = (error as Error).message;
        log.warn("server/bootstrap", "failed to resolve URL Host", {
          host,
          "retry-interval": formatDurationMs(retryIntervalMs),
          error,
        });
      }
      await pause(retryIntervalMs, signal);
    }
    throw new ConfigError(`failed to resolve URL Host ${host}: ${reason}`);
  };
}

function rejectOnAbort(signal: AbortSignal): Promise<never> {
  return new Promise((_resolve, reject) => {
    signal.addEventListener("abort", () => reject(signal.reason), { once: true });
  });
}
