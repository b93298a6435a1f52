/**
 * Encrypted objects: gzip inside age, so that `age -d | gunzip` opens them. The work is done in the backup thread. Both functions pass on
 * an error of their input unchanged, and have copied each chunk when they take the next.
 */
import { assert } from "../../../../base/assert.js";
import { DamageError } from "../../../../base/etcd/errors.js";
import { type Bytes, backupThread } from "../thread/backup-thread.js";
import type { SentError } from "../thread/port-stream.js";
import { BackupKeyError } from "./key-error.js";
import type { Identities, Recipients } from "./key-files.js";

export function encrypt(
  input: Bytes,
  { publicKeys }: Recipients,
  { isCompressed } = { isCompressed: true },
): AsyncGenerator<Uint8Array> {
  assert(publicKeys.length > 0, "an encrypted object has a recipient");
  const toError = ({ message }: SentError): Error => new Error(`cannot encrypt: ${message}`);
  return backupThread.run({ age: { kind: "encrypt", keys: publicKeys, isCompressed } }, { input, toError });
}

/**
 * Yields only authenticated bytes. Throws a BackupKeyError if no identity matches, and a DamageError if the object is truncated or
 * corrupt. `object` names it in these errors.
 */
export function decrypt(input: Bytes, identities: Identities, object: string): AsyncGenerator<Uint8Array> {
  const toError = ({ name, message }: SentError): Error => {
    if (name === "BackupKeyError")
      return new BackupKeyError(`${object} is encrypted to none of the keys in ${identities.file}`);
    if (name === "DamageError") return new DamageError(`${object} is truncated or corrupt: ${message}`);
    return new Error(`cannot decrypt ${object}: ${message}`);
  };
  return backupThread.run({ age: { kind: "decrypt", keys: identities.privateKeys() } }, { input, toError });
}
