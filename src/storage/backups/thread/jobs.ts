/** What the backup thread does. Each job turns a stream of bytes into a stream of results. */
import type { MessagePort } from "node:worker_threads";

export type KeyKind = "recipient" | "identity";

export type AgeJob =
  | { readonly kind: "encrypt" | "decrypt"; readonly keys: readonly string[] }
  /** Yields the position of each key that cannot be used. */
  | { readonly kind: "findUnusable"; readonly keyKind: KeyKind; readonly keys: readonly string[] };

export type Job = { readonly age: AgeJob };

export interface JobMessage {
  readonly job: Job;
  readonly input: MessagePort;
  readonly output: MessagePort;
}
