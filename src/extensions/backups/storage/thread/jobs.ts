/** What the backup thread does. Each job turns a stream of bytes into a stream of results. */
import type { MessagePort } from "node:worker_threads";
import type { ListOptions } from "../object-store.js";

export type KeyKind = "recipient" | "identity";

export type AgeJob =
  | { readonly kind: "encrypt"; readonly keys: readonly string[]; readonly isCompressed: boolean }
  | { readonly kind: "decrypt"; readonly keys: readonly string[] }
  /** Yields the position of each key that cannot be used. */
  | { readonly kind: "findUnusable"; readonly keyKind: KeyKind; readonly keys: readonly string[] };

export type S3Job =
  /** Reads the settings, and makes no request. */
  | { readonly kind: "check" }
  | { readonly kind: "put"; readonly key: string; readonly sizeBytesMax: number }
  | { readonly kind: "get"; readonly key: string }
  /** Yields pages of keys, without those in deeper folders. */
  | { readonly kind: "list"; readonly prefix: string; readonly after: string | undefined }
  | { readonly kind: "delete"; readonly keys: readonly string[] }
  /** Yields each `Upload` that is neither complete nor aborted. */
  | { readonly kind: "listUploads" }
  | { readonly kind: "abortUpload"; readonly upload: Upload };

/** A multipart upload. */
export interface Upload {
  readonly key: string;
  readonly id: string;
}

export type Job =
  | { readonly age: AgeJob }
  | { readonly s3: S3Job; readonly bucket: string }
  /** Yields lists of the names in it. */
  | { readonly directory: string; readonly options: ListOptions };

export interface JobMessage {
  readonly job: Job;
  readonly input: MessagePort;
  readonly output: MessagePort;
}
