/**
 * The queue behind locks and elections. Each session has the key `<prefix>/<lease id in lower-case hex>`. The
 * session whose key was created first is at the front. Each of the others waits until the key before its own
 * is deleted. A deleted key therefore wakes one waiter and not all (as in Go's clientv3/concurrency and
 * ZooKeeper's recipes).
 */

import {
  type CallOptions,
  compare,
  type RequestOp,
  type ResponseHeader,
  type TxnResponse,
} from "../index.js";
import type { Session } from "./session.js";

export interface WaitOptions {
  /**
   * Longest wait in ms: for a lock or the leadership, or in a loop for the first read. The call then leaves the queue, and fails with
   * `QuorateClientError` DeadlineExceeded. Default: a lock and a campaign wait without a limit.
   */
  readonly timeoutMs?: number | undefined;
  /** Aborting it leaves the queue. The call then fails with `QuorateClientError` Canceled. */
  readonly signal?: AbortSignal | undefined;
}

/** A task that waits for a lock or holds it, or the campaigns of a session in one election. */
export interface Waiter {
  /** The key prefix of the queue. */
  readonly prefix: string;
  /** Its lock key, as text. */
  readonly name: string;
  readonly key: Uint8Array;
  /** The create revision of the key. Undefined until a server has confirmed it. */
  revision: bigint | undefined;
}

/** An entry in the queue. */
export interface QueueEntry {
  readonly waiter: Waiter;
  readonly key: Uint8Array;
  /** The create revision of the key, and larger than that of all entries before it. */
  readonly revision: bigint;
  readonly header: ResponseHeader;
}

export function queuePrefix(name: string): string {
  return `${name}/`;
}

/** Read options that return the key at the front of the queue. */
export const frontOptions = { prefix: true, sortBy: "create", order: "ascend", limit: 1 } as const;

/**
 * Executes `operation` if the session still has this entry; see `succeeded` in the response. Errors:
 * `QuorateClientError`.
 */
export function ifStillQueued(
  session: Session,
  { key, revision }: Pick<QueueEntry, "key" | "revision">,
  operation: RequestOp,
  options: CallOptions = {},
): Promise<TxnResponse> {
  return session.client
    .txn()
    .if(compare(key, "create", "=", revision))
    .then(operation)
    .commit(options);
}
