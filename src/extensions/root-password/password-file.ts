/** Reads --root-password-file. No error shows its content. */
import { readFileSync } from "node:fs";
import { fileErrorText } from "../../base/file-error.js";
import { limits } from "../../base/limits.js";
import { decodeText } from "../../base/text/given-text.js";
import { rootName } from "../../core/auth/auth-store.js";
import { bcryptHash } from "../../net/api/auth/passwords.js";
import { ConfigError } from "../../server/flags/config-error.js";

export type RootSecret = ({ readonly password: string } | { readonly hash: string }) & {
  /** Why no new root may get this secret. A cluster that has its root does not use the file, so its members must still start. */
  readonly mistake?: ConfigError;
};

/** `htpasswd` prints the user's name and a colon before the hash. */
const bcryptStart = /^(?:[^:]*:)?\$2[a-z]?\$\d\d\$/;
const advice = `write only the password, or the output of "htpasswd -nBC 10 ${rootName}"`;

/** Errors: ConfigError. */
export function readRootSecret(path: string): RootSecret {
  const name = `--root-password-file: ${path}`;
  let bytes: Buffer;
  try {
    bytes = readFileSync(path);
  } catch (error) {
    throw new ConfigError(`${name}: ${fileErrorText(error)}`);
  }
  return rootSecretIn(name, bytes);
}

/** The file has one line: a password, whose spaces count, or a bcrypt hash. Errors: ConfigError, which begins with `name`. */
export function rootSecretIn(name: string, content: Buffer): RootSecret {
  const invalid = (reason: string) => new ConfigError(`${name}: ${reason}`);
  const { text, isDamaged } = decodeText(content);
  if (isDamaged || text.includes("\0")) throw invalid("the file is not text; save it as UTF-8");
  const [line, ...others] = text.split("\n").filter((each) => each.trim() !== "");
  if (others.length > 0) throw invalid("the file has more than one line");
  if (line === undefined) throw invalid("the file is empty");
  const colon = line.indexOf(":");
  const user = line.slice(0, Math.max(colon, 0)).trim();
  const hash = line.slice(colon + 1).trim();
  if (bcryptHash.test(hash)) return { hash };
  if (bcryptStart.test(line)) throw invalid("the bcrypt hash is malformed");
  const reason = mistakeIn(line, { user, hash });
  const mistake = reason === undefined ? undefined : invalid(`${reason}; ${advice}`);
  if (Buffer.byteLength(line) > limits.passwordBytesMax)
    throw mistake ?? invalid(`the password is longer than ${limits.passwordBytesMax} bytes`);
  return { password: line, ...(mistake && { mistake }) };
}

/** Why `line` is probably not meant as a password. */
function mistakeIn(line: string, { user, hash }: Record<"user" | "hash", string>): string | undefined {
  if (/^#(?:\s|$)/.test(line.trimStart()))
    return 'the line looks like a comment, because it begins with a lone "#"';
  // Only the name tells the output of `htpasswd -d` and `-p` from a password.
  if (user === rootName || looksLikeHash(hash))
    return "the line looks like a hash or an entry of htpasswd, but only bcrypt is supported";
  return undefined;
}

/** `$scheme$salt$digest` with at least the 22 characters of MD5, also quoted or with doubled `$`; and `{SCHEME}digest` of RFC 2307. */
function looksLikeHash(text: string): boolean {
  if (/^["']?\{[A-Z][A-Z\d-]{2,}\}\S{13}/.test(text)) return true;
  const digest = text.split("$").slice(3).at(-1) ?? "";
  return /^["']?\$+[a-z\d-]+[$,]/.test(text) && /^[./+A-Za-z\d]{22}/.test(digest);
}
