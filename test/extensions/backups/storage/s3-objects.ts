/** What the tests of the S3 store share. */
import { randomBytes } from "node:crypto";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { expect, onTestFinished } from "vitest";
import type { ObjectStore } from "../../../../src/extensions/backups/storage/object-store.js";
import { openS3Store } from "../../../../src/extensions/backups/storage/s3/s3-store.js";
import { BackupThread } from "../../../../src/extensions/backups/storage/thread/backup-thread.js";

export const partBytes = 5 * 1024 * 1024;
export const small = Buffer.from("small");
export const threeParts = randomBytes(2 * partBytes + 1);

/** With a thread that has only these variables, until the end of the test. */
export function openWith(env: NodeJS.ProcessEnv, url: string): Promise<ObjectStore> {
  const thread = new BackupThread(env);
  onTestFinished(() => thread.stop());
  return openS3Store(url, thread);
}

export function put(store: ObjectStore, name: string, bytes: Buffer = small): Promise<void> {
  return store.put(name, Readable.from([bytes]), bytes.length);
}

export async function expectObject(store: ObjectStore, name: string, bytes: Buffer): Promise<void> {
  expect((await buffer(store.get(name))).equals(bytes)).toBe(true);
}
