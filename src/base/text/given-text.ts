/**
 * Text that people give in a file or on standard input. Editors and shells on Windows save it with a byte-order mark, or as
 * UTF-16.
 */
import { concatBytes, emptyBytes, utf8Bytes } from "../bytes.js";

/** Shells and Docker keep the CR of a Windows line end in a variable. As in etcd, it is a part of the value. */
export const carriageReturnText =
  "environment variable ends with a carriage return; save the environment file with Unix line ends (LF)";

/** The byte-order marks. Only their encodings are recognized. */
const marks = [
  { bytes: [0xef, 0xbb, 0xbf], encoding: undefined },
  { bytes: [0xff, 0xfe], encoding: "utf-16le" },
  { bytes: [0xfe, 0xff], encoding: "utf-16be" },
] as const;

/** Converts text to UTF-8 without a mark, part by part. Text without a mark stays as it is, byte for byte. */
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
    const mark = marks.find((each) => each.bytes.every((byte, at) => bytes[at] === byte));
    const mayFollow = marks.some((each) => bytes.every((byte, at) => each.bytes[at] === byte));
    this.start = mark === undefined && mayFollow ? bytes : undefined;
    if (this.start !== undefined) return emptyBytes;
    if (mark?.encoding !== undefined) this.decoder = new TextDecoder(mark.encoding, this.options);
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
