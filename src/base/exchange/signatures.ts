/** Compressed files and archives, which an import recognizes by their first bytes. */
import { bytesToLatin1 } from "../bytes.js";

const gzipSignature = "\x1f\x8b";
export const gzipSignatureBytes = gzipSignature.length;

export function isGzip(start: Uint8Array): boolean {
  return bytesToLatin1(start.subarray(0, gzipSignatureBytes)) === gzipSignature;
}

export const damagedGzipText = "The input is compressed with gzip, and is damaged or cut off";

const signatures = [
  [gzipSignature, "compressed with gzip twice. Decompress it first"],
  ["\x28\xb5\x2f\xfd", "compressed with zstd. Decompress it first"],
  ["\xfd7zXZ", "compressed with xz. Decompress it first"],
  ["BZh", "compressed with bzip2. Decompress it first"],
  ["PK\x03\x04", "a ZIP archive or a workbook. Unpack it, or save the sheet as CSV"],
] as const;

/** What a file is whose first line is no text. Undefined if that is unknown. */
export function binaryFileText(firstLine: Uint8Array): string | undefined {
  const found = signatures.find(([bytes]) => bytesToLatin1(firstLine.subarray(0, bytes.length)) === bytes);
  return found && `the file is ${found[1]}`;
}
