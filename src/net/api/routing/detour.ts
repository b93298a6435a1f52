/** What shutdown, a degraded member and a standby each tell the router: the reason, the target, and what clients hear. */
import type { CallContext } from "../../../http2/rpc.js";
import type { ServiceMethod } from "../service.js";
import type { Need, Obstacle } from "./decide.js";
import type { ForwardTarget } from "./target.js";

/** A call for which the router decides. */
export interface RoutedCall {
  readonly method: Pick<ServiceMethod, "kind" | "path">;
  readonly call: CallContext;
  readonly need: Need;
  /** Encoded; empty for a stream of requests. */
  readonly request: Uint8Array;
  /** Another member has forwarded the call. */
  readonly isForwarded: boolean;
}

export interface Detour {
  /** For the metric of routed calls. */
  readonly reason: string;
  /** False while there is no obstacle, and `isLateRefusal` holds for no error. The router then does not ask. */
  readonly isActive: boolean;
  /** What keeps this member from serving now. */
  obstacle(routed: RoutedCall): Obstacle | undefined;
  /** Where calls go while the obstacle says `canForward`. */
  readonly target?: ForwardTarget | undefined;
  /** A call that this member can serve too waits so long for the target, ms. Undefined: until its deadline. */
  readonly toleratedMsMax?: number;
  followsRedirects(routed: RoutedCall): boolean;
  /**
   * Rejects with the error that sends the client to its next endpoint. For a client that turns out to have none, it may instead resolve:
   * "serve" to serve the call here, "again" for a new decision after a wait. `objection`: why the target has handed the call back.
   */
  redirect(routed: RoutedCall, objection?: string): Promise<"serve" | "again">;
  /** Returns the error that ends a call which this member has begun and which lasts; undefined: it stays. */
  interruption(routed: RoutedCall): unknown;
  /** The same for a call that was forwarded to a member which is no target any more. */
  recall?(routed: RoutedCall): unknown;
  /** True if `error` says that the obstacle arose after a call was let in, and before it had any effect. */
  isLateRefusal?(error: unknown): boolean;
  /** Calls `listener` when calls that last must be looked at again, and after each change of `isActive`. */
  onChange(listener: () => void): void;
}
