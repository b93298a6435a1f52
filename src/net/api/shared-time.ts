/**
 * Each call that reads gets its time from the owner of the event loop (loop/README.md), unless its row says that a request is short. Writes
 * wait for admission instead, and essential calls for nothing.
 */
import { runWithEndListener } from "../../base/async/later.js";
import { type Caller, isCancelled } from "../../core/auth/caller.js";
import type { CallContext } from "../../http2/rpc.js";
import { cancelledStatus } from "../../http2/served-call.js";
import type { Loop } from "../../loop/loop.js";
import type { ServiceMethod, UnaryService } from "./service.js";

const unheard = (): void => {};

export function sharingTime(method: ServiceMethod, loop: Loop): ServiceMethod {
  const { effect, isShort } = method;
  if (method.kind === "bidi" || method.essential || effect === "write") return method;
  // A stream's handler has one more argument.
  const { handle: inner, keep } = method as UnaryService<unknown, unknown>;
  const run = inner.bind(method) as (...args: unknown[]) => unknown;
  const inOrder = (borrowed: unknown, caller: Caller, call: CallContext, ...rest: unknown[]) => {
    const mustWait = !loop.hasTime;
    const request = mustWait && keep !== undefined ? keep(borrowed) : borrowed;
    return loop.begin(call, () => {
      if (mustWait && isCancelled(caller)) throw cancelledStatus();
      // A `Later` does its work only for a listener, and that work must count here.
      return runWithEndListener(() => run(request, caller, call, ...rest), unheard);
    });
  };
  const handle = (request: unknown, caller: Caller, call: CallContext, fourth: unknown, fifth: unknown) =>
    isShort?.(request) || (effect !== "read" && effect(request) === "write")
      ? run(request, caller, call, fourth, fifth)
      : inOrder(request, caller, call, fourth, fifth);
  return { ...method, handle } as ServiceMethod;
}
