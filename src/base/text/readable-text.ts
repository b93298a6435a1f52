/** `ignoreBOM` keeps a byte-order mark in the text. */
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** The text, or undefined if the bytes are not UTF-8. */
export function strictText(bytes: Uint8Array): string | undefined {
  try {
    return decoder.decode(bytes);
  } catch {
    return undefined;
  }
}

/** The text, or undefined if the bytes are none that a person can read and write back unchanged. */
export function readableText(bytes: Uint8Array): string | undefined {
  const text = strictText(bytes);
  // biome-ignore lint/suspicious/noControlCharactersInRegex: these are what makes a value unreadable.
  return text === undefined || /[\u0000-\u0008\u000b\u000c\u000e-\u001f\u007f]/.test(text) ? undefined : text;
}
