/** The root password and the backup key. */
import { randomBytes } from "node:crypto";
import { toUtf8 } from "../../base/text/given-text.js";
import { bcryptHash } from "../../net/api/auth/passwords.js";
import { hashAtOnce, loadBcrypt } from "../../server/password-hasher.js";
import { newBackupKey } from "../../storage/backups/encryption/new-key.js";
import type { Draft } from "./draft.js";
import { recipientsFile } from "./settings.js";

export const passwordFile = "root-password";
const hashFile = "root-password.hash";
export const backupKeyFile = "backup-key.txt";

export const newPassword = (): string => `${randomBytes(16).toString("hex")}\n`;
export const newTag = (): string => randomBytes(4).toString("hex");

/** As a member would read the file. */
export function passwordIn(draft: Draft, path: string): string {
  const lines = toUtf8(draft.read(path).bytes)
    .toString()
    .split(/[\r\n]/);
  return lines.find((line) => line.trim() !== "") ?? "";
}

/**
 * What the hosts get in place of the password. It follows the password, and stays while the operator keeps that elsewhere. `copy` is a
 * host's file, in which 0.6.0 has put the password.
 */
export function passwordHashOf(draft: Draft, copy: string): Buffer {
  const source = [passwordFile, hashFile, copy].find((path) => draft.has(path)) ?? passwordFile;
  const password = passwordIn(draft, source);
  // `htpasswd` prints the user's name and a colon before the hash.
  if (bcryptHash.test(password.replace(/^[^:]*:/, "").trim())) return draft.read(source).bytes;
  if (!draft.has(hashFile) || !loadBcrypt().compareSync(password, passwordIn(draft, hashFile)))
    draft.set(hashFile, `${hashAtOnce(password)}\n`);
  return draft.read(hashFile).bytes;
}

/** `earlier`: the private keys of older backups, which stay usable. */
export function addBackupKey(draft: Draft, earlier: string): void {
  const { identity, recipients } = newBackupKey();
  draft.set(backupKeyFile, identity + earlier);
  draft.set(recipientsFile, recipients);
}
