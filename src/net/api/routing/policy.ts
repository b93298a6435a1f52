/** What a member that cannot serve every call tells the router, and the decision that follows: serve, forward or redirect. */
import type { CallContext } from "../../../http2/rpc.js";
import type { ServiceMethod } from "../service.js";
import type { Forwarder } from "./forwarder.js";
import type { Need } from "./needs.js";

/** A call for which the router decides. */
export interface RoutedCall {
  readonly method: Pick<ServiceMethod, "kind" | "path" | "failsAsClient">;
  readonly call: CallContext;
  readonly need: Need;
  /** Encoded; empty for a stream of requests. */
  readonly request: Uint8Array;
  /** Another member has forwarded the call. */
  readonly isForwarded: boolean;
}

export type Route = "serve" | "forward" | "redirect";

/**
 * The routes that a call can take. `serve`: this member would answer correctly, though late or less well. `forward`: a member that can
 * serve it is within reach. `redirect`: its client repeats a redirected call, where others would report an error.
 */
export type Routes = Readonly<Record<Route, boolean>>;

/** A forward that has failed without effect. The call is not forwarded again. */
export interface FailedForward {
  /** Why the target has handed the call back, if it has said so. */
  readonly objection: string | undefined;
}

export interface RoutingPolicy {
  /** The label in the metric of routed calls. */
  readonly reason: string;
  /** False while this member serves every call, and `isLateRefusal` holds for no error. The router then does not ask. */
  readonly isActive: boolean;
  /** Undefined: nothing keeps this member from serving the call. */
  routes(routed: RoutedCall): Routes | undefined;
  readonly forwarder?: Forwarder | undefined;
  /** A read that this member can serve too waits so long for the other member, ms. Undefined: until its deadline. */
  readonly forwardMsMax?: number;
  /**
   * Rejects with the error that sends the client to its next endpoint. For a client that turns out to have none, it may instead resolve
   * with another route, or with "again" for a new decision after a wait.
   */
  redirect(routed: RoutedCall, failed?: FailedForward): Promise<"serve" | "forward" | "again">;
  /** Returns the error that ends a long-lived call which this member serves; undefined: it stays. */
  interruption?(routed: RoutedCall): unknown;
  /** The same for one that was forwarded to a member which is no target any more. */
  forwardedInterruption?(routed: RoutedCall): unknown;
  /** True if `error` says that the policy took hold after a call was admitted, and before it had any effect. */
  isLateRefusal?(error: unknown): boolean;
  /** What the client gets in place of `error`, while the policy is active. */
  finalError?(routed: RoutedCall, error: unknown): unknown;
  /** Calls `listener` when long-lived calls must be looked at again, and after each change of `isActive`. */
  onChange(listener: () => void): void;
}

export function decide(routes: Routes, { isForwarded }: Pick<RoutedCall, "isForwarded">): Route {
  // One hop at most: two members may each believe that the other one is the healthy one.
  if (routes.forward && !isForwarded) return "forward";
  return !routes.serve || (routes.redirect && !isForwarded) ? "redirect" : "serve";
}
