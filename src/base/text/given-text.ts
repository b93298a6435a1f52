/**
 * Text that people give in a file or on standard input. Editors and shells on Windows save it with a byte-order mark, or as
 * UTF-16.
 */
import { concatBytes, emptyBytes, utf8Bytes } from "../bytes.js";

export const notUtf8Text = "value is not UTF-8; its invalid bytes are replaced by U+FFFD";

/** True if the text has U+FFFD, which Node.js and `decodeText` put in place of bytes that they cannot decode. */
export function hasReplacement(text: string): boolean {
  return text.includes("\ufffd");
}

/** The byte-order marks. Only their encodings are recognized. */
const marks = [
  { bytes: [0xef, 0xbb, 0xbf], encoding: "utf-8" },
  { bytes: [0xff, 0xfe], encoding: "utf-16le" },
  { bytes: [0xfe, 0xff], encoding: "utf-16be" },
] as const;

function markOf(bytes: Uint8Array) {
  return marks.find((mark) => mark.bytes.every((byte, at) => bytes[at] === byte));
}

interface GivenText {
  /** The text without a byte-order mark. Each line ends with "\n". */
  readonly text: string;
  /** True if the file has another encoding. U+FFFD then replaces the bytes that are not valid. */
  readonly isDamaged: boolean;
}

/** Decodes a whole file: UTF-8, or UTF-16 with a byte-order mark. */
export function decodeText(file: Uint8Array): GivenText {
  const decode = (fatal: boolean): string =>
    new TextDecoder(markOf(file)?.encoding, { fatal }).decode(file).replace(/\r\n?/g, "\n");
  try {
    return { text: decode(true), isDamaged: false };
  } catch {
    return { text: decode(false), isDamaged: true };
  }
}

/** Converts streams and text with raw values to UTF-8 without a mark, part by part. Text without a mark stays as it is, byte for byte. */
export class Utf8Converter {
  /** What came before it was clear if there is a mark. Undefined afterwards. */
  private start: Uint8Array | undefined = emptyBytes;
  /** Undefined for UTF-8. */
  private decoder: InstanceType<typeof TextDecoder> | undefined;

  /** `fatal`: invalid UTF-16 throws a TypeError, and does not become U+FFFD. */
  constructor(private readonly options: { readonly fatal: boolean }) {}

  convert(part: Uint8Array): Uint8Array {
    if (this.start === undefined) return this.decode(part);
    const bytes = concatBytes([this.start, part]);
    const mark = markOf(bytes);
    const mayFollow = marks.some((each) => bytes.every((byte, at) => each.bytes[at] === byte));
    this.start = mark === undefined && mayFollow ? bytes : undefined;
    if (this.start !== undefined) return emptyBytes;
    if (mark !== undefined && mark.encoding !== "utf-8")
      this.decoder = new TextDecoder(mark.encoding, this.options);
    return this.decode(bytes.subarray(mark?.bytes.length ?? 0));
  }

  /** Returns what was held back because more could have followed. */
  end(): Uint8Array {
    const rest = this.start ?? utf8Bytes(this.decoder?.decode() ?? "");
    this.start = undefined;
    return rest;
  }

  private decode(bytes: Uint8Array): Uint8Array {
    return this.decoder === undefined ? bytes : utf8Bytes(this.decoder.decode(bytes, { stream: true }));
  }
}

export function toUtf8(bytes: Uint8Array): Buffer {
  const converter = new Utf8Converter({ fatal: false });
  return Buffer.concat([converter.convert(bytes), converter.end()]);
}
