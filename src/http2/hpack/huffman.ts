/**
 * The Huffman code of HPACK (RFC 7541, section 5.2 and appendix B). Only decoding: the RFC lets a sender choose, and
 * we send plain strings.
 *
 * The code is canonical: a longer code has a higher value, and codes of the same length are in the order of their
 * symbols. So the lengths alone define the code.
 */
import { bytesToLatin1 } from "../../base/bytes.js";
import { http2Limits } from "../limits.js";

/** Length in bits of the code of each symbol 0–255; the last one is EOS. */
// biome-ignore format: a table
const codeBits = [
  13, 23, 28, 28, 28, 28, 28, 28, 28, 24, 30, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 30, 28, 28, 28,
  28, 28, 28, 28, 28, 28, 6, 10, 10, 12, 13, 6, 8, 11, 10, 10, 8, 11, 8, 6, 6, 6, 5, 5, 5, 6, 6, 6, 6, 6, 6,
  6, 7, 8, 15, 6, 12, 10, 13, 6, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 8, 7, 8,
  13, 19, 13, 14, 6, 15, 5, 6, 5, 6, 5, 6, 6, 6, 5, 7, 7, 6, 6, 6, 5, 6, 7, 6, 5, 5, 6, 7, 7, 7, 7, 7, 15,
  11, 14, 13, 28, 20, 22, 20, 20, 22, 22, 22, 23, 22, 23, 23, 23, 23, 23, 24, 23, 24, 24, 22, 23, 24, 23,
  23, 23, 23, 21, 22, 23, 22, 23, 23, 24, 22, 21, 20, 22, 22, 23, 23, 21, 23, 22, 22, 24, 21, 22, 23, 23,
  21, 21, 22, 21, 23, 22, 23, 23, 20, 22, 22, 22, 23, 22, 22, 23, 26, 26, 20, 19, 22, 23, 22, 25, 26, 26,
  26, 27, 27, 26, 24, 25, 19, 21, 26, 27, 27, 26, 27, 24, 21, 21, 26, 26, 28, 27, 27, 27, 20, 24, 20, 21,
  22, 21, 21, 23, 22, 22, 25, 25, 24, 24, 26, 23, 26, 27, 26, 26, 27, 27, 27, 27, 27, 28, 27, 27, 27, 27,
  27, 26, 30,
];

const endOfString = 256;

/** All symbols in the order of their codes. */
const symbols = codeBits.map((_, symbol) => symbol).sort((a, b) => codeBits[a]! - codeBits[b]! || a - b);
/** The number of codes of each length. */
const codeCounts = new Uint16Array(Math.max(...codeBits) + 1);
for (const bits of codeBits) codeCounts[bits]!++;

/** Room for the longest string that a header block can hold: the shortest code has five bits. */
const decoded = Buffer.allocUnsafeSlow(Math.ceil((http2Limits.headerBlockBytesMax * 8) / 5));

/** Decodes `bytes[start, end)` into a latin1 string; undefined if it is not a valid Huffman string. */
export function decodeHuffman(bytes: Uint8Array, start: number, end: number): string | undefined {
  let length = 0;
  // The bits since the last symbol. `first` is the lowest code of so many bits, and `rank` the place of its symbol.
  let code = 0;
  let bits = 0;
  let first = 0;
  let rank = 0;
  for (let bit = start * 8; bit < end * 8; bit++) {
    code = code * 2 + ((bytes[bit >>> 3]! >>> (7 - (bit & 7))) & 1);
    bits++;
    first *= 2;
    const count = codeCounts[bits]!;
    if (code - first >= count) {
      first += count;
      rank += count;
      continue;
    }
    const symbol = symbols[rank + code - first]!;
    if (symbol === endOfString) return undefined;
    decoded[length++] = symbol;
    code = 0;
    bits = 0;
    first = 0;
    rank = 0;
  }
  // Section 5.2: the padding is the beginning of EOS (all ones) and shorter than a byte.
  return bits < 8 && code === 2 ** bits - 1 ? bytesToLatin1(decoded, 0, length) : undefined;
}
