/**
 * What the client publishes on `node:diagnostics_channel`. No message has a key, a value, or the password or token of the client, so a
 * subscriber may log it.
 */
import type { QuorateClientError } from "./errors.js";

/** The message of all events of the tracing channel "quorate.call". It spans a call with its retries, and a stream until it is open. */
export interface CallMessage {
  /** Such as "/etcdserverpb.KV/Put". */
  readonly method: string;
  /** The call's metadata. A subscriber of `start` may add some, such as `traceparent`. */
  readonly headers: Record<string, string>;
  /** The endpoint of the last attempt. */
  endpoint?: string;
  /** Set from the event `error` on. */
  error?: unknown;
}

/** The message of the channel "quorate.retry": an attempt has failed, and the client sends the call again. */
export interface RetryMessage {
  readonly method: string;
  readonly endpoint: string;
  /** The first is 1. */
  readonly attempt: number;
  readonly error: QuorateClientError;
}

/** The message of the channel "quorate.endpoint": the client uses another endpoint, or its list has changed. */
export interface EndpointMessage {
  readonly endpoint: string;
  /** The same as `endpoint` if only the list has changed. */
  readonly previous: string;
  /** The configured endpoints, and then the learned ones. */
  readonly endpoints: readonly string[];
}
