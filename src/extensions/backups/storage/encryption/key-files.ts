/** The key files of age: one key on each line, and comments after "#". No error quotes a line, because it may be a secret. */
import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { fileErrorText } from "../../../../base/file-error.js";
import { decodeText } from "../../../../base/text/given-text.js";
import { privateKeyPrefix } from "../../../../base/text/shown-arguments.js";
import { backupThread } from "../thread/backup-thread.js";
import type { KeyKind } from "../thread/jobs.js";
import { BackupKeyError } from "./key-error.js";

/** The public keys that backups are encrypted to; at least one. */
export interface Recipients {
  readonly publicKeys: readonly string[];
  /** Eight hexadecimal digits that depend only on the set of keys. */
  readonly fingerprint: string;
}

/** The private keys that decrypt backups; at least one. */
export interface Identities {
  readonly file: string;
  /** A function, so that printing this object shows no secret. */
  privateKeys(): readonly string[];
}

/** Throws a BackupKeyError unless each key of the file can be used. */
export async function readRecipients(file: string): Promise<Recipients> {
  const publicKeys = [...new Set(await readKeys(file, "recipient"))].sort();
  return {
    publicKeys,
    fingerprint: createHash("sha256").update(publicKeys.join()).digest("hex").slice(0, 8),
  };
}

/** Throws a BackupKeyError unless each key of the file can be used. */
export async function readIdentities(file: string): Promise<Identities> {
  const keys = await readKeys(file, "identity");
  return { file, privateKeys: () => keys };
}

const expected = { recipient: "age public key (age1...)", identity: "age private key (AGE-SECRET-KEY-1...)" };

async function readKeys(file: string, keyKind: KeyKind): Promise<readonly string[]> {
  const bytes = await readFile(file).catch((error: unknown) => {
    if (privateKeyPrefix.test(file))
      throw new BackupKeyError("expected the path of a key file, but got a private key");
    throw new BackupKeyError(`open ${file}: ${fileErrorText(error)}`);
  });
  const lines = decodeText(bytes)
    .text.split("\n")
    .map((line, at) => ({ number: at + 1, key: line.split("#")[0]!.trim() }))
    .filter(({ key }) => key !== "");
  if (lines.length === 0) throw new BackupKeyError(`${file} has no ${expected[keyKind]}`);
  const keys = lines.map(({ key }) => key);
  const unusable = backupThread.run<number>(
    { age: { kind: "findUnusable", keyKind, keys } },
    { toError: ({ message }) => new BackupKeyError(`${file}: ${message}`) },
  );
  for await (const position of unusable) {
    const { number, key } = lines[position]!;
    throw new BackupKeyError(
      `${file}, line ${number}: not a valid ${expected[keyKind]}${hint(key, keyKind)}`,
    );
  }
  return keys;
}

function hint(key: string, wanted: KeyKind): string {
  if (wanted === "recipient" && privateKeyPrefix.test(key))
    return '; it is a private key, and "age-keygen -y" prints its public key';
  if (wanted === "identity" && key.startsWith("age1")) return "; it is a public key";
  if (/^(?:ssh-|-----BEGIN OPENSSH|AGE-PLUGIN-)/.test(key)) return "; SSH keys and plugins are not supported";
  if (/^(?:age-encryption\.org|-----BEGIN AGE)/.test(key))
    return '; the file is encrypted, and "age -d" decrypts it';
  return "";
}
