/** The root password and the backup key. */
import { randomBytes } from "node:crypto";
import { newBackupKey } from "../../extensions/backups/storage/encryption/new-key.js";
import { type RootSecret, rootSecretIn } from "../../extensions/root-password/password-file.js";
import { hashAtOnce, loadBcrypt } from "../../server/password-hasher.js";
import { cliError, failureText } from "../failure.js";
import type { Draft } from "./draft.js";
import { recipientsFile } from "./settings.js";

export const passwordFile = "root-password";
const hashFile = "root-password.hash";
export const backupKeyFile = "backup-key.txt";

export const newPassword = (): string => `${randomBytes(16).toString("hex")}\n`;
export const newTag = (): string => randomBytes(4).toString("hex");

/** A member cannot see a mistake through the hash, so all of them are refused here. Errors: CliFailure. */
function secretIn(draft: Draft, path: string): RootSecret {
  const { name, bytes } = draft.read(path);
  try {
    const secret = rootSecretIn(name, bytes);
    if (secret.mistake !== undefined) throw secret.mistake;
    return secret;
  } catch (error) {
    const remedy =
      path === passwordFile
        ? "Write root's password there, or delete the file to keep it elsewhere"
        : rewriteAdvice;
    throw cliError(`${failureText(error)}. ${remedy}`);
  }
}

const rewriteAdvice = `Delete it, and write root's password into ${passwordFile}`;

/** Errors: CliFailure. */
export function rootPasswordOf(draft: Draft): string {
  const secret = secretIn(draft, passwordFile);
  if ("password" in secret) return secret.password;
  throw cliError(
    `${draft.pathOf(passwordFile)} has only a hash; write the password there, so that root gets it`,
  );
}

/**
 * What the hosts get in place of the password. It follows the password, and stays while the operator keeps that elsewhere. `copy` is a
 * host's file, in which 0.6.0 has put the password. Errors: CliFailure.
 */
export function passwordHashOf(draft: Draft, copy: string): Buffer {
  const source = [passwordFile, hashFile, copy].find((path) => draft.has(path)) ?? passwordFile;
  const secret = secretIn(draft, source);
  const { compareSync } = loadBcrypt();
  if ("hash" in secret) {
    // 0.7.0 has made this of an empty file.
    if (source === passwordFile || !compareSync("", secret.hash)) return draft.read(source).bytes;
    throw cliError(
      `${draft.pathOf(source)} is the hash of the empty password. ${rewriteAdvice}, and set it with "quorate user passwd root"`,
    );
  }
  const known = draft.has(hashFile) ? secretIn(draft, hashFile) : undefined;
  if (!(known && "hash" in known && compareSync(secret.password, known.hash)))
    draft.set(hashFile, `${hashAtOnce(secret.password)}\n`);
  return draft.read(hashFile).bytes;
}

/** `earlier`: the private keys of older backups. They stay usable, and so do those that the file has now. */
export function addBackupKey(draft: Draft, earlier: string): void {
  const { identity, recipients } = newBackupKey();
  const present = draft.has(backupKeyFile) ? draft.read(backupKeyFile).bytes.toString() : "";
  draft.set(
    backupKeyFile,
    identity + present + (present.includes(earlier) ? "" : `${present && "\n"}${earlier}`),
  );
  draft.set(recipientsFile, recipients);
}
