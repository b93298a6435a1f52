/** The secrets of FleetLock's base URL. No error shows one. */
import { hash, timingSafeEqual } from "node:crypto";
import { decodeText } from "../../base/text/given-text.js";
import { ConfigError } from "../../server/flags/config-error.js";

/** One segment of a path that no client escapes. 128 bits in base64 have 22 characters. */
const secretForm = /^[\w-]{22,}$/;

/** The file has one secret on each line. Errors: ConfigError, which begins with `name`. */
export function secretsIn(name: string, content: Buffer): readonly string[] {
  const lines = decodeText(content)
    .text.split("\n")
    .map((line) => line.trim());
  const odd = lines.findIndex((line) => line !== "" && !secretForm.test(line));
  const secrets = lines.filter((line) => line !== "");
  if (odd < 0 && secrets.length > 0) return secrets;
  const fault = odd < 0 ? "the file is empty" : `line ${odd + 1} is no secret`;
  throw new ConfigError(`${name}: ${fault}; each line needs at least 22 letters, digits, "-" or "_"`);
}

/** Its time does not depend on how much of `given` is right. */
export function isAmong(secrets: readonly string[], given: string): boolean {
  const digestOf = (text: string): Buffer => hash("sha256", text, "buffer");
  const digest = digestOf(given);
  return secrets.filter((secret) => timingSafeEqual(digestOf(secret), digest)).length > 0;
}
