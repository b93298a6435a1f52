/** The client libraries under one interface. Each retries, resumes and logs in again as it does for its users, and no more. */
import type { Access } from "../../../test/support/clients/access.js";

/** Long enough for an election, so that a call which waits for a short fault succeeds. */
export const callTimeoutMs = 5_000;

export type Call =
  | { readonly kind: "range"; readonly key: string; readonly prefix: false; readonly serializable: false }
  | { readonly kind: "put"; readonly key: string; readonly value: string };

export type StreamRequest =
  /** A watch that is not passive asks for progress twice a second. Only Go's client can. */
  | { readonly kind: "watch"; readonly key: string; readonly passive: boolean }
  /** `key` is attached to the lease. */
  | { readonly kind: "lease"; readonly key: string; readonly ttlSeconds: number }
  /** The lock's keys are below `key`. It is taken as long as `<key>/holder` exists. */
  | { readonly kind: "lock"; readonly key: string; readonly ttlSeconds: number };

export interface Report {
  readonly events?: readonly { readonly pair: { readonly version: number } }[];
  /** Of a watch's response, from Go's client. */
  readonly revision?: number;
  /** The client has the lock. */
  readonly held?: boolean;
  readonly error?: string;
}

export interface Client {
  /** Rejects if the call fails. */
  call(request: Call): Promise<void>;
  /** Resolves once the watch or lease exists. The reports end when the client has lost it. */
  open(request: StreamRequest): Promise<AsyncIterable<Report>>;
}

/** The client ends when `signal` is aborted. */
export type Library = (access: Access, signal: AbortSignal) => Client;
