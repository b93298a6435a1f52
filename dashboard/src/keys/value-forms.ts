/** The forms in which a value can be read and changed. */
import { readableText, sameBytes, utf8 } from "../api/bytes.js";

export const forms = ["text", "json", "hex"] as const;
export type Form = (typeof forms)[number];

/** Shown and edited as lines of so many bytes. */
const hexLineBytes = 16;

/** The value in this form; undefined if it has none. */
export function inForm(value: Uint8Array, form: Form): string | undefined {
  if (form === "hex") return hexLines(value);
  const text = readableText(value);
  if (text === undefined) return undefined;
  if (form === "text") return text.replaceAll("\r\n", "\n");
  try {
    return indented(tokensOf(text));
  } catch {
    return undefined;
  }
}

/** The form that suits a value best. */
export function bestForm(value: Uint8Array): Form {
  const text = readableText(value);
  if (text === undefined) return "hex";
  return /^[[{]/.test(text) && keepsBytes(value, "json") ? "json" : "text";
}

/** True if the value comes back from a text field in this form byte for byte. Such a field turns each CR into LF. */
export function keepsBytes(value: Uint8Array, form: Form): boolean {
  const shown = inForm(value, form);
  return shown !== undefined && sameBytes(fromForm(shown.replaceAll("\r", "\n"), form, value), value);
}

/** The bytes of a text that somebody typed. If it replaces `old`, it keeps its CRLF line ends. Throws an Error that says what is wrong with it. */
export function fromForm(text: string, form: Form, old?: Uint8Array): Uint8Array {
  if (form === "text")
    return utf8(old && readableText(old)?.includes("\r\n") ? text.replaceAll("\n", "\r\n") : text);
  if (form === "json") return utf8(tokensOf(text).join(""));
  const digits = text.replace(/\s+/g, "");
  if (!/^([0-9a-f]{2})*$/i.test(digits)) throw new Error("Hex needs two digits for each byte");
  return Uint8Array.from(digits.match(/../g) ?? [], (pair) => Number.parseInt(pair, 16));
}

/**
 * The strings, numbers, words and signs of a JSON text, as they are written there. JavaScript's objects would round large numbers
 * and sort some of the keys. Throws SyntaxError if the text is no JSON.
 */
function tokensOf(text: string): readonly string[] {
  JSON.parse(text);
  return text.match(/"[^"\\]*(?:\\.[^"\\]*)*"?|[{}[\],:]|[^\s{}[\],:"]+/g) ?? [];
}

function indented(tokens: readonly string[]): string {
  let depth = 0;
  let text = "";
  for (const [at, token] of tokens.entries()) {
    const before = tokens[at - 1];
    const isFirst = before === "{" || before === "[";
    const isEnd = token === "}" || token === "]";
    if (isFirst) depth++;
    if (isEnd) depth--;
    // An empty object or array stays in one line.
    if (isFirst !== isEnd || before === ",") text += `\n${"  ".repeat(depth)}`;
    text += token === ":" ? ": " : token;
  }
  return text;
}

function hexLines(value: Uint8Array): string {
  const pairs = Array.from(value, (byte) => byte.toString(16).padStart(2, "0"));
  const lines: string[] = [];
  for (let at = 0; at < pairs.length; at += hexLineBytes)
    lines.push(pairs.slice(at, at + hexLineBytes).join(" "));
  return lines.join("\n");
}
