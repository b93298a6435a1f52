/** gzip and age, in the backup thread. Only this file imports `age-encryption`. */
import { pipeline, type Transform } from "node:stream";
import { ReadableStream } from "node:stream/web";
import { constants, createGunzip, createGzip } from "node:zlib";
import { Decrypter, Encrypter } from "age-encryption";
import { DamageError } from "../../../base/etcd/errors.js";
import type { AgeJob, KeyKind } from "../thread/jobs.js";
import { BackupKeyError } from "./key-error.js";

type Chunks = AsyncIterable<Uint8Array>;

/** The size of age's own chunks. */
const chunkSize = 64 * 1024;

export function runAgeJob(job: AgeJob, input: Chunks): AsyncIterable<unknown> {
  switch (job.kind) {
    case "encrypt":
      return encrypt(input, job.keys);
    case "decrypt":
      return decrypt(input, job.keys);
    case "findUnusable":
      return findUnusable(job.keyKind, job.keys);
  }
}

async function* encrypt(input: Chunks, recipients: readonly string[]): Chunks {
  const compressed = through(input, createGzip({ level: constants.Z_BEST_SPEED, chunkSize }));
  yield* await encrypterFor(recipients).encrypt(ReadableStream.from(compressed));
}

async function* decrypt(input: Chunks, identities: readonly string[]): Chunks {
  const decrypter = new Decrypter();
  for (const identity of identities) decrypter.addIdentity(identity);
  // Identities are tried in order. The library's own error differs from that for damage only in its text.
  decrypter.addIdentity({
    unwrapFileKey: () => {
      throw new BackupKeyError("no identity matches");
    },
  });
  try {
    yield* through(await decrypter.decrypt(ReadableStream.from(input)), createGunzip({ chunkSize }));
  } catch (error) {
    throw error instanceof BackupKeyError ? error : new DamageError((error as Error).message);
  }
}

async function* findUnusable(kind: KeyKind, keys: readonly string[]): AsyncGenerator<number> {
  for (const [position, key] of keys.entries()) {
    try {
      if (kind === "identity") new Decrypter().addIdentity(key);
      // Only an encryption refuses a well-formed key of low order.
      else await (await encrypterFor([key]).encrypt(ReadableStream.from([]))).cancel();
    } catch {
      // The library's message can quote the key.
      yield position;
    }
  }
}

function encrypterFor(recipients: readonly string[]): Encrypter {
  const encrypter = new Encrypter();
  for (const recipient of recipients) encrypter.addRecipient(recipient);
  return encrypter;
}

/** An error destroys the transform, so its reader gets it. */
function through(input: Chunks, transform: Transform): Chunks {
  return pipeline(input, transform, () => {});
}
