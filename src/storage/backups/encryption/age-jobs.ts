/** gzip and age, in the backup thread. Only this file imports `age-encryption`. */
import { pipeline, type Transform } from "node:stream";
import { ReadableStream } from "node:stream/web";
import { constants, createGunzip, createGzip } from "node:zlib";
import { bech32 } from "@scure/base";
import { Decrypter, Encrypter } from "age-encryption";
import { DamageError } from "../../../base/etcd/errors.js";
import type { AgeJob, KeyKind } from "../thread/jobs.js";
import { BackupKeyError } from "./key-error.js";

type Chunks = AsyncIterable<Uint8Array>;

/** The size of age's own chunks. */
const chunkSize = 64 * 1024;
/** RFC 8410, section 7. */
const x25519Pkcs8Prefix = Buffer.from("302e020100300506032b656e04220420", "hex");

/** A restore opens thousands of objects with the same keys. */
let lastUsed: { readonly keys: string; readonly decrypter: Promise<Decrypter> } | undefined;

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
  const keys = identities.join();
  if (lastUsed?.keys !== keys) lastUsed = { keys, decrypter: decrypterFor(identities) };
  const decrypter = await lastUsed.decrypter;
  try {
    yield* through(await decrypter.decrypt(ReadableStream.from(input)), createGunzip({ chunkSize }));
  } catch (error) {
    throw error instanceof BackupKeyError ? error : new DamageError((error as Error).message);
  }
}

async function decrypterFor(identities: readonly string[]): Promise<Decrypter> {
  const decrypter = new Decrypter();
  for (const identity of identities) decrypter.addIdentity(await imported(identity));
  // Identities are tried in order. The library's own error differs from that for damage only in its text.
  decrypter.addIdentity({
    unwrapFileKey: () => {
      throw new BackupKeyError("no identity matches");
    },
  });
  return decrypter;
}

/** The library imports a key that it has as text again for each object, which costs more than all other cryptography of a small one. */
async function imported(identity: string) {
  if (!identity.startsWith("AGE-SECRET-KEY-1")) return identity;
  const pkcs8 = Buffer.concat([x25519Pkcs8Prefix, bech32.decodeToBytes(identity).bytes]);
  return await crypto.subtle.importKey("pkcs8", pkcs8, "X25519", false, ["deriveBits"]);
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
