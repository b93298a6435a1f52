/**
 * A command's arguments, variables and passwords that are not UTF-8. Node.js replaces their bytes by U+FFFD, so that another key would be
 * written, or another password would log in. Here such a byte is a lone surrogate, U+DC80 for 0x80 to U+DCFF for 0xff, as in Python.
 * A key or a value gets its bytes back, and the client refuses to send such a name or password. A path gets U+FFFD from Node.js.
 */
import { readFileSync } from "node:fs";
import { concatBytes, utf8Bytes } from "../bytes.js";
import { utf8Length } from "../go/format.js";
import { hasReplacement } from "./given-text.js";

const surrogateOfZero = 0xdc00;
const rawByte = /([\udc80-\udcff])/u;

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
    if (hasReplacement(exact[name] ?? "")) exact[name] = word.slice(name.length + 1);
  }
  return exact;
}

/** Undefined if `decoded` has lost nothing, or if the bytes are unknown: only Linux has them. */
function exactWords(file: string, decoded: readonly (string | undefined)[]): readonly string[] | undefined {
  if (!decoded.some((text) => hasReplacement(text ?? ""))) return undefined;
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
  for (let at = 0; at < bytes.length;) {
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
function withReplacements(text: string): string {
  return Buffer.from(argumentBytes(text)).toString();
}

/** Returns the bytes of an argument as they were typed. */
export function argumentBytes(text: string): Uint8Array {
  const parts = text.split(rawByte);
  if (parts.length === 1) return utf8Bytes(text);
  // Every second part is such a byte.
  return concatBytes(
    parts.map((part, at) => (at % 2 === 0 ? utf8Bytes(part) : Uint8Array.of(part.charCodeAt(0) & 0xff))),
  );
}
