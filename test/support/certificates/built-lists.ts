/** Revocation lists for the certificates of built-certificates.ts. */
import { DerTag, encodeDer, objectId, sequence } from "../../../src/tls/der.js";

export const attribute = (id: string, text: string | Buffer, tag: number = DerTag.Utf8String): Buffer =>
  encodeDer(DerTag.Set, sequence(objectId(id), encodeDer(tag, Buffer.from(text))));
export const named = (text: string | Buffer, tag?: number): Buffer =>
  sequence(attribute("550403", text, tag));
const time = encodeDer(DerTag.UtcTime, Buffer.from("200101000000Z"));
const integer = (hex: string): Buffer => encodeDer(DerTag.Integer, Buffer.from(hex, "hex"));
export const entry = (serial: string, ...extensions: readonly Buffer[]): Buffer =>
  sequence(integer(serial), time, ...extensions.map((one) => sequence(one)));

/** A list in PEM. Its signature is not checked. */
export function list(issuer: Buffer, ...entries: readonly Buffer[]): string {
  const der = sequence(sequence(integer("01"), sequence(), issuer, time, sequence(...entries)));
  return `-----BEGIN X509 CRL-----\n${der.toString("base64")}\n-----END X509 CRL-----\n`;
}
