/** Reads --root-password-file. No error shows its content. */
import { isUtf8 } from "node:buffer";
import { readFileSync } from "node:fs";
import { fileErrorText } from "../../base/file-error.js";
import { toUtf8 } from "../../base/given-text.js";
import { limits } from "../../base/limits.js";
import { bcryptHash } from "../../net/api/auth/passwords.js";
import { ConfigError } from "../../server/flags/config-error.js";

export type RootSecret = { readonly password: string } | { readonly hash: string };

/** `htpasswd` prints the user's name and a colon before the hash. */
const hashLine = /^(?:[^:]*:)?(\$2[a-z]?\$\d\d\$.*)/;

/** The file has one line: a password, whose spaces count, or a bcrypt hash. Errors: ConfigError. */
export function readRootSecret(path: string): RootSecret {
  const invalid = (reason: string) => new ConfigError(`--root-password-file: ${path}: ${reason}`);
  let bytes: Buffer;
  try {
    bytes = toUtf8(readFileSync(path));
  } catch (error) {
    throw invalid(fileErrorText(error));
  }
  if (!isUtf8(bytes) || bytes.includes(0)) throw invalid("the file is not text; save it as UTF-8");
  const [line, ...others] = bytes.toString().match(/[^\r\n]+/g) ?? [];
  if (others.length > 0) throw invalid("the file has more than one line");
  if (!line?.trim()) throw invalid("the file is empty");
  const hash = hashLine.exec(line.trimEnd())?.[1];
  if (hash !== undefined) {
    if (!bcryptHash.test(hash)) throw invalid("the bcrypt hash is malformed");
    return { hash };
  }
  if (Buffer.byteLength(line) > limits.passwordBytesMax)
    throw invalid(`the password is longer than ${limits.passwordBytesMax} bytes`);
  return { password: line };
}
