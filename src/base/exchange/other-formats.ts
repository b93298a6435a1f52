/**
 * Files of other programs, which an import refuses by name. Only field names and signatures decide: "test" is valid base64 too, so a
 * value never shows how it is encoded.
 */
import { bytesToLatin1 } from "../bytes.js";

/** Of etcd's KeyValue, as etcdctl, the JSON gateway and gRPC tools print it, and of Consul's entries. */
const pairFields = [
  {
    pattern: /^(create|mod)_?revision$/i,
    source: "etcd",
    encoded: "keys and values",
    fields: "keyBase64 and valueBase64 instead of key and value",
  },
  { pattern: /^flags$/i, source: "Consul", encoded: "values", fields: "valueBase64 instead of value" },
] as const;

/**
 * Why a key and a value beside these fields or columns cannot be read; undefined if they can. Such a file may or may not have been decoded
 * since the other program wrote it.
 */
export function otherPairText(names: readonly string[]): string | undefined {
  for (const { pattern, source, encoded, fields } of pairFields) {
    const found = names.filter((name) => pattern.test(name));
    if (found.length > 0)
      return `it has ${found.join(" and ")}, like ${source}'s JSON output, where ${encoded} are base64. If they still are, use JSON lines with ${fields}. If they are plain text, remove ${found.join(" and ")}`;
  }
  return undefined;
}

/** Of the responses to a range or a watch, and of an event. */
const responseField = /^(header|kvs?|events|result)$/i;

/** The same for an object without a key. */
export function otherObjectText(names: readonly string[]): string | undefined {
  if (!names.some((name) => responseField.test(name))) return otherPairText(names);
  return 'this looks like a response of etcd, from etcdctl -w json or the JSON gateway, where keys and values are base64. Use quorate export, which also works with etcd, or write a line such as {"keyBase64":"YQ==","valueBase64":"MQ=="} for each key';
}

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
