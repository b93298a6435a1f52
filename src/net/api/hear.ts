/** The one place to listen at for parts that see every call: limits, audit log, busiest names. */

import { followed } from "../../base/async/later.js";
import type { Caller } from "../../core/auth/caller.js";
import type { CallContext, RequestStream, ResponseSink } from "../../http2/rpc.js";
import type { CallRight } from "./auth/call-right.js";
import type { Admit, Renew, ServiceMethod } from "./service.js";

/**
 * Called for each request that its caller may make, before it is handled. An error refuses the request. A result replaces
 * the caller, and hears how the request ends.
 */
export type Hear = (request: unknown, caller: Caller, call: CallContext) => HeardCaller | undefined;

export interface HeardCaller extends Caller {
  /** `error`: undefined after a success. Each request of a client's stream ends when it was admitted. */
  ended(error: unknown): void;
}

/** Returns the method with a listener. */
export function heard(method: ServiceMethod, hear: Hear): ServiceMethod {
  switch (method.kind) {
    case "unary":
      return {
        ...method,
        handle: (request: unknown, caller: Caller, call: CallContext, renew: Renew<unknown>) => {
          const by = hear(request, caller, call);
          if (by === undefined) return method.handle(request, caller, call, renew);
          return followed(() => method.handle(request, by, call, renew), by.ended.bind(by));
        },
      };
    case "serverStream":
      return {
        ...method,
        handle: async (
          request: unknown,
          caller: Caller,
          call: CallContext,
          sink: ResponseSink<unknown>,
          renew: Renew<unknown>,
        ) => {
          const by = hear(request, caller, call);
          if (by === undefined) return method.handle(request, caller, call, sink, renew);
          return followed(() => method.handle(request, by, call, sink, renew), by.ended.bind(by));
        },
      };
    case "bidi":
      return {
        ...method,
        handle: (
          requests: RequestStream<unknown>,
          admit: Admit<unknown>,
          call: CallContext,
          sink: ResponseSink<unknown>,
          right: CallRight,
        ) => {
          const admitted = (request: unknown, caller: Caller): Caller => {
            hear(request, caller, call)?.ended(undefined);
            return caller;
          };
          const admitHeard: Admit<unknown> = (request) => {
            const caller = admit(request);
            return caller instanceof Promise
              ? caller.then((late) => admitted(request, late))
              : admitted(request, caller);
          };
          return method.handle(requests, admitHeard, call, sink, right);
        },
      };
  }
}
