/**
 * Arguments, environment variables and passwords that are not UTF-8. Node.js replaces their bytes by U+FFFD, so that another key would be
 * written, or another password would log in. Here such a byte is a lone surrogate, U+DC80 for 0x80 to U+DCFF for 0xff, as in Python.
 * A key or a value gets its bytes back. The client refuses to send such a name or password. Anything else, such as a path, can only
 * have U+FFFD, and gets a warning.
 */
import { readFileSync } from "node:fs";
import { concatBytes, utf8Bytes } from "../bytes.js";
import { utf8Length } from "../go/format.js";

const replacement = "\ufffd";
const surrogateOfZero = 0xdc00;
const rawByte = /([\udc80-\udcff])/u;
/** The texts with such bytes that were used unchanged, or reported. */
const accounted = new Set<string>();

export const notUtf8Text = "value is not UTF-8; its invalid bytes are replaced by U+FFFD";

/** Returns the arguments of this process, of which Node.js gives `decoded`. */
export function exactArguments(decoded: readonly string[]): readonly string[] {
  const words = exactWords("cmdline", decoded)?.slice(-decoded.length) ?? [];
  // A process title replaces the command line.
  return decoded.map((text, at) => (withReplacements(words[at] ?? "") === text ? (words[at] ?? text) : text));
}

/** Returns the environment of this process, of which Node.js gives `decoded`. */
export function exactEnvironment(decoded: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const exact = { ...decoded };
  for (const word of exactWords("environ", Object.values(exact)) ?? []) {
    const [name = ""] = word.split("=", 1);
    if (exact[name]?.includes(replacement)) exact[name] = word.slice(name.length + 1);
  }
  return exact;
}

/** Undefined if `decoded` has lost nothing, or if the bytes are unknown: only Linux has them. */
function exactWords(file: string, decoded: readonly (string | undefined)[]): readonly string[] | undefined {
  if (!decoded.some((text) => text?.includes(replacement))) return undefined;
  try {
    return exactText(readFileSync(`/proc/self/${file}`))
      .split("\0")
      .slice(0, -1);
  } catch {
    return undefined;
  }
}

/** The inverse of `argumentBytes`. */
export function exactText(bytes: Buffer): string {
  let text = "";
  for (let at = 0; at < bytes.length; ) {
    const length = utf8Length(bytes, at);
    text +=
      length === 0
        ? String.fromCharCode(surrogateOfZero + bytes[at]!)
        : bytes.toString("utf8", at, at + length);
    at += length || 1;
  }
  return text;
}

export function isNotUtf8(text: string): boolean {
  return rawByte.test(text);
}

/** Returns an argument as Node.js has decoded it. */
export function withReplacements(text: string): string {
  return isNotUtf8(text) ? Buffer.from(bytesOf(text)).toString() : text;
}

/** Returns the bytes of an argument as they were typed. */
export function argumentBytes(text: string): Uint8Array {
  if (isNotUtf8(text)) accounted.add(text);
  return bytesOf(text);
}

/** Returns those of `words` that are not UTF-8, and that `argumentBytes` has not restored. Returns each only once. */
export function takeChanged(words: readonly string[]): readonly string[] {
  const restored = [...accounted];
  const changed = words.filter(
    (word) => isNotUtf8(word) && !restored.some((text) => word === text || word.endsWith(`=${text}`)),
  );
  for (const word of changed) accounted.add(word);
  return changed;
}

function bytesOf(text: string): Uint8Array {
  const parts = text.split(rawByte);
  if (parts.length === 1) return utf8Bytes(text);
  // Every second part is such a byte.
  return concatBytes(
    parts.map((part, at) => (at % 2 === 0 ? utf8Bytes(part) : Uint8Array.of(part.charCodeAt(0) & 0xff))),
  );
}
