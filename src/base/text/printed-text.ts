/**
 * Users' text in what we print: it must not control a terminal, and must not run when a printed command is pasted into a shell.
 * Uses nothing of Node.js, because the dashboard prints commands too.
 */

/** Browsers and Node.js have both. They are declared here, because the pure code compiles without the types of either. */
const { TextDecoder, TextEncoder } = globalThis as unknown as {
  TextDecoder: new (
    encoding: "utf-8",
    options: { fatal: true; ignoreBOM: true },
  ) => { decode(bytes: Uint8Array): string };
  TextEncoder: new () => { encode(text: string): Uint8Array };
};

/** Characters that move the cursor, start an escape sequence, break a line or reverse the text around them. */
const controls = /[\p{Cc}\u2028-\u202e\u2066-\u2069]/gu;

/** Replaces control characters with escapes such as `\x1b`. Those in `kept` stay. JSON stays valid: it has none below U+0020. */
export function escapeControls(text: string, kept = ""): string {
  return text.replace(controls, (character) => {
    if (kept.includes(character)) return character;
    const code = character.charCodeAt(0);
    return code < 0x20 ? `\\x${hex(code, 2)}` : `\\u${hex(code, 4)}`;
  });
}

/** Returns UTF-8 as text. Of other bytes, those outside ASCII become escapes such as `\xff`, so that two names stay two. */
export function bytesAsText(bytes: Uint8Array): string {
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    const isPlain = (byte: number): boolean => byte < 0x80 && byte !== 0x5c;
    return Array.from(bytes, (byte) =>
      isPlain(byte) ? String.fromCharCode(byte) : `\\x${hex(byte, 2)}`,
    ).join("");
  }
}

/** A line for an environment file or a shell, in double quotes as etcdctl prints it. */
export function assignment(variable: string, value: string): string {
  return `${variable}="${escapeControls(value.replace(/["$`\\]/g, "\\$&"))}"`;
}

/**
 * Builds a command for people to paste. Each value becomes one word, or part of one:
 * shell`quorate get ${"a b"}` returns `quorate get 'a b'`.
 */
export function shell(
  literals: TemplateStringsArray,
  ...values: readonly (string | number | Uint8Array)[]
): string {
  return values.reduce<string>(
    (command, value, at) =>
      command + shellWord(typeof value === "number" ? String(value) : value) + literals[at + 1],
    literals[0]!,
  );
}

/** How a printed command names a member: by its ID if its name would be read as a flag. */
export function memberArgument(name: string, id: bigint): string {
  return name.startsWith("-") ? id.toString(16) : name;
}

const needsNoQuotes = /^[\w@%+:,./-][\w@%+:,./=-]*$/;
/** Excludes the backslash, which fish reads as an escape between single quotes too, and so also bytes that are not UTF-8. */
function fitsSingleQuotes(text: string): boolean {
  // At the top of the module, the pattern would cost each command 1 ms.
  return /^(?:(?!\\)[\p{L}\p{M}\p{N}\p{P}\p{S} ])*$/u.test(text);
}

function shellWord(value: string | Uint8Array): string {
  const text = typeof value === "string" ? value : bytesAsText(value);
  if (needsNoQuotes.test(text)) return text;
  if (fitsSingleQuotes(text)) return `'${text.replaceAll("'", "'\\''")}'`;
  // Quotes and backslashes are in hex too, so a shell that does not know $'…' still sees one inert word.
  const bytes = typeof value === "string" ? new TextEncoder().encode(value) : value;
  const escaped = Array.from(bytes, (byte) => {
    const character = String.fromCharCode(byte);
    return /[ -&(-[\]-~]/.test(character) ? character : `\\x${hex(byte, 2)}`;
  });
  return `$'${escaped.join("")}'`;
}

function hex(code: number, digits: number): string {
  return code.toString(16).padStart(digits, "0");
}
