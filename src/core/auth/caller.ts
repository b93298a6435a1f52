/**
 * The caller of a request: its identity, its deadline, and the way that the request came. The value travels with the
 * request through api/ and member/. It is a required argument, so that no path can lose it.
 */
import type { RequestId, Revision } from "../../base/brand.js";

export type Identity =
  /** A client without a name: authentication is off, or the client gave no token. */
  | { readonly kind: "anonymous" }
  /** `authRevision`: the revision of users and permissions that the name was checked at, from 1. */
  | { readonly kind: "user"; readonly name: string; readonly authRevision: Revision }
  /** A member acts for the cluster: it publishes itself, compacts, answers another member. */
  | { readonly kind: "server" };

/** Who asked for an entry of the log. A member is the user root there, as in etcd (`loggedIdentity`). */
export type LoggedIdentity = Exclude<Identity, { readonly kind: "server" }>;

export interface Caller {
  readonly identity: Identity;
  /** When the caller stops waiting, ms on the member's monotonic clock; Infinity where it set no deadline. */
  readonly untilMs: number;
  /** "json": through the JSON gateway. "peer": from another member. "inside": from this process. */
  readonly way: "grpc" | "json" | "peer" | "inside";
  /** Once it is cancelled, a write that has not left this member is dropped. Undefined where no client can cancel. */
  readonly call?: ClientCall | undefined;
  /** The client's call, if it makes at most one request that has an effect. It can start again elsewhere while that request waits. */
  readonly oneStepCall?: OneStepCall | undefined;
  /** Undefined for a call that is not traced. */
  readonly trace?: CallTrace | undefined;
}

interface ClientCall {
  readonly cancelled: boolean;
  readonly isHalfClosed?: boolean;
  /** Address of the client, "host:port". */
  readonly peer?: string;
  /** The same object for all calls of a connection. */
  readonly account?: { readonly heldBytes: number };
}

interface OneStepCall {
  readonly way: "grpc" | "json";
  metadata(key: string): string | undefined;
}

/** Follows a call through the member. */
export interface CallTrace {
  /** A request of the call goes into the log under this id. */
  proposed(id: RequestId): void;
}

export function isCancelled({ call }: Caller): boolean {
  return call?.cancelled === true && call.isHalfClosed !== true;
}

/** The caller for a write that completes what the call has begun. It is proposed also if the client has gone. */
export function withoutCancel(caller: Caller): Caller {
  return { ...caller, untilMs: Number.POSITIVE_INFINITY, call: undefined };
}

export const anonymous: LoggedIdentity = { kind: "anonymous" };

/** This member itself, for requests that no client sent: it publishes its name, or compacts automatically. */
export const ownServer: Caller = {
  identity: { kind: "server" },
  untilMs: Number.POSITIVE_INFINITY,
  way: "inside",
};

/** Another member, which asks this one because it leads. */
export const otherMember: Caller = {
  identity: { kind: "server" },
  untilMs: Number.POSITIVE_INFINITY,
  way: "peer",
};
