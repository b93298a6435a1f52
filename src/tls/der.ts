/** Reads and writes DER, the binary form of certificates and revocation lists (X.690, section 8). */

export const DerTag = {
  Boolean: 0x01,
  Integer: 0x02,
  BitString: 0x03,
  OctetString: 0x04,
  Null: 0x05,
  ObjectId: 0x06,
  Utf8String: 0x0c,
  PrintableString: 0x13,
  UtcTime: 0x17,
  GeneralizedTime: 0x18,
  BmpString: 0x1e,
  Sequence: 0x30,
  Set: 0x31,
} as const;

/** The bytes are not DER, or not the structure that was expected. */
export class DerError extends Error {}

/** Its content is from `start` to `end`, where the next element begins. */
export interface DerElement {
  readonly tag: number;
  readonly start: number;
  readonly end: number;
}

/** The elements in `parent`, in order. Throws DerError if they are malformed. */
export function derChildren(der: Buffer, parent: DerElement): readonly DerElement[] {
  const found: DerElement[] = [];
  for (let at = parent.start; at < parent.end; at = found.at(-1)!.end)
    found.push(derElement(der, at, parent.end));
  return found;
}

/** The element at `at`, which ends before `limit`. Throws DerError if it is malformed, or if it has not the tag `wanted`. */
export function derElement(der: Buffer, at = 0, limit = der.length, wanted?: number): DerElement {
  const tag = der[at];
  const first = der[at + 1];
  if (tag === undefined || first === undefined || (wanted !== undefined && tag !== wanted)) throw malformed();
  let start = at + 2;
  let length = first;
  if (first >= 0x80) {
    const count = first & 0x7f;
    if (count === 0 || count > 4 || start + count > limit) throw malformed();
    length = der.readUIntBE(start, count);
    start += count;
  }
  if (start + length > limit) throw malformed();
  return { tag, start, end: start + length };
}

/** Reads elements one after the other, and accepts only their canonical encoding. Each method throws DerError for anything else. */
export class DerReader {
  private at = 0;

  constructor(private readonly der: Buffer) {}

  get isDone(): boolean {
    return this.at === this.der.length;
  }

  isAt(tag: number): boolean {
    return this.der[this.at] === tag;
  }

  next(): { readonly tag: number; readonly content: Buffer } {
    const { tag, start, end } = derElement(this.der, this.at);
    // A tag that ends in 0x1f continues in the next byte.
    if ((tag & 0x1f) === 0x1f || start - this.at !== 1 + lengthBytes(end - start).length) throw malformed();
    this.at = end;
    return { tag, content: this.der.subarray(start, end) };
  }

  /** The content of the next element, which must have this tag. */
  take(tag: number): Buffer {
    if (!this.isAt(tag)) throw malformed();
    return this.next().content;
  }

  enter(tag: number): DerReader {
    return new DerReader(this.take(tag));
  }

  /** Enters all remaining elements. */
  each(tag: number): readonly DerReader[] {
    const readers: DerReader[] = [];
    while (!this.isDone) readers.push(this.enter(tag));
    return readers;
  }

  /** An integer that is not negative. A large one is rounded, up to Infinity. */
  natural(): number {
    const bytes = this.take(DerTag.Integer);
    const [first = 0x80, second = 0x80] = bytes;
    if (first >= 0x80 || (first === 0 && second < 0x80)) throw malformed();
    return Number(`0x${bytes.toString("hex")}`);
  }

  /** False if the next element is not a boolean. */
  optionalBoolean(): boolean {
    const hex = this.isAt(DerTag.Boolean) ? this.take(DerTag.Boolean).toString("hex") : "00";
    if (hex !== "00" && hex !== "ff") throw malformed();
    return hex === "ff";
  }

  /** Its content in hexadecimal. As in Go, each component must fit into 31 bits. */
  objectId(): string {
    const bytes = this.take(DerTag.ObjectId);
    let component = 0;
    for (const byte of bytes) {
      if (component === 0 && byte === 0x80) throw malformed();
      component = component * 0x80 + (byte & 0x7f);
      if (component >= 2 ** 31) throw malformed();
      if (byte < 0x80) component = 0;
    }
    if (bytes.length === 0 || component !== 0) throw malformed();
    return bytes.toString("hex");
  }
}

/** An element whose content is `parts`. */
export function encodeDer(tag: number, ...parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  return Buffer.concat([Buffer.of(tag, ...lengthBytes(content.length)), content]);
}

export function sequence(...parts: readonly Buffer[]): Buffer {
  return encodeDer(DerTag.Sequence, ...parts);
}

/** `hex` is the content of the identifier. */
export function objectId(hex: string): Buffer {
  return encodeDer(DerTag.ObjectId, Buffer.from(hex, "hex"));
}

/** A length of 128 or more is preceded by the number of its bytes. */
function lengthBytes(length: number): readonly number[] {
  if (length < 0x80) return [length];
  const bytes: number[] = [];
  for (let rest = length; rest > 0; rest >>>= 8) bytes.unshift(rest & 0xff);
  return [0x80 | bytes.length, ...bytes];
}

function malformed(): DerError {
  return new DerError("malformed DER");
}
