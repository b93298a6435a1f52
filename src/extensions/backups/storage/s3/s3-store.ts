/** The objects under a prefix of an S3 bucket. This file maps names to keys; the backup thread makes the requests. */

import type { ListOptions, ObjectStore } from "../object-store.js";
import { type BackupThread, type Bytes, backupThread } from "../thread/backup-thread.js";
import type { S3Job, Upload } from "../thread/jobs.js";
import type { SentError } from "../thread/port-stream.js";
import { BucketError } from "./bucket-error.js";
import { parseS3Url, type S3Url } from "./s3-url.js";

/** Makes no request. Throws an Error if the URL or a setting in the thread's environment is invalid. */
export async function openS3Store(url: string, thread: BackupThread = backupThread): Promise<ObjectStore> {
  const store = new S3Store(parseS3Url(url), thread);
  await store.checkSettings();
  return store;
}

class S3Store implements ObjectStore {
  readonly location: string;
  private readonly closed = new AbortController();

  constructor(
    private readonly url: S3Url,
    private readonly thread: BackupThread,
  ) {
    this.location = `s3://${url.bucket}/${url.folder}`.slice(0, -1);
  }

  async checkSettings(): Promise<void> {
    await this.run("open", { kind: "check" }).next();
  }

  async put(name: string, content: AsyncIterable<Uint8Array>, sizeBytesMax: number): Promise<void> {
    await this.run(`put ${name} in`, { kind: "put", key: this.keyOf(name), sizeBytesMax }, content).next();
  }

  get(name: string): AsyncIterable<Uint8Array> {
    return this.run(`get ${name} from`, { kind: "get", key: this.keyOf(name) });
  }

  async list({ prefix = "", after, except }: ListOptions = {}): Promise<string[]> {
    const job: S3Job = {
      kind: "list",
      prefix: this.keyOf(prefix),
      after: after ? this.keyOf(after) : undefined,
    };
    const names: string[] = [];
    for await (const page of this.run<string[]>("list", job)) {
      for (const key of page) {
        const name = this.nameOf(key);
        if (name !== undefined && !except?.test(name)) names.push(name);
      }
    }
    return names.sort();
  }

  async delete(names: readonly string[]): Promise<void> {
    await this.run("delete from", { kind: "delete", keys: names.map((name) => this.keyOf(name)) }).next();
  }

  async discardUnfinished(isAbandoned: (name: string) => boolean): Promise<void> {
    for await (const upload of this.run<Upload>("list the uploads to", { kind: "listUploads" })) {
      const name = this.nameOf(upload.key);
      if (name !== undefined && isAbandoned(name))
        await this.run(`abort the upload of ${name} to`, { kind: "abortUpload", upload }).next();
    }
  }

  /** Idle connections belong to the thread. They time out, and do not keep the process alive. */
  close(): void {
    this.closed.abort(new Error(`${this.location} is closed`));
  }

  private keyOf(name: string): string {
    return this.url.folder + name;
  }

  /** Undefined for a key of another folder, and for the marker of this one, which web consoles create. */
  private nameOf(key: string): string | undefined {
    const name = key.slice(key.lastIndexOf("/") + 1);
    return name !== "" && this.keyOf(name) === key ? name : undefined;
  }

  private run<Item = never>(action: string, s3: S3Job, input: Bytes = []): AsyncGenerator<Item> {
    const toError = ({ name, message }: SentError): Error =>
      Object.assign(new BucketError(`cannot ${action} ${this.location}: ${message}`), {
        code: name === "NoSuchKey" ? "ENOENT" : name,
      });
    return this.thread.run({ s3, bucket: this.url.bucket }, { input, toError, signal: this.closed.signal });
  }
}
