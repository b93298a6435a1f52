/**
 * Calls that wait in the queue of a lock or an election (lease-keys.ts). A member that lags does not see them become first, but still renews
 * their leases, so they would block the queue for everybody. It forwards them instead: an equal call finds the key of its lease, and keeps
 * its position.
 */
import type { CallContext } from "../../../http2/rpc.js";
import type { CallRouter } from "./call-router.js";

const routers = new WeakMap<CallContext, CallRouter>();

/** From now on, the handler of this call may use `waitOrForward`. */
export function allowQueueing(router: CallRouter): void {
  routers.set(router.routed.call, router);
}

/**
 * Resolves with the response of `wait`, or with that of another member. `wait` must change nothing, because its result may be ignored.
 * A call without a `lease` of its client stays: an equal one would get another lease, and nobody renews it.
 */
export function waitOrForward<Response>(
  { call, lease }: { readonly call: CallContext; readonly lease: bigint },
  codec: { decode(bytes: Uint8Array): Response },
  wait: Promise<Response>,
): Promise<Response> {
  const router = lease === 0n ? undefined : routers.get(call);
  return router?.waitOrForward(wait, (bytes) => codec.decode(bytes)) ?? wait;
}
