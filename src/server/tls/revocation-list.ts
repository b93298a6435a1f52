/**
 * Reads certificate revocation lists (RFC 5280, section 5.1), in DER or PEM. Like in etcd, the signature and dates of a list are
 * not checked, because the operator provides the file. Unlike in etcd, an entry names a certificate by its issuer and serial number:
 * two CAs may use the same numbers.
 */
import type { X509Certificate } from "node:crypto";
import { type DerElement, DerError, DerTag, derChildren, derElement } from "../../base/certificates/der.js";
import { pemBlocks } from "../../base/certificates/pem.js";

/** For each serial number, the issuers that have revoked it, as `nameKey` gives them. */
export type RevokedSerials = ReadonlyMap<bigint, readonly string[]>;

/**
 * In PEM there may be several lists, for example of a CA and of those below it. Throws DerError if `bytes` is not a
 * revocation list.
 */
export function parseRevocationLists(bytes: Buffer): RevokedSerials {
  const inPem = pemBlocks(bytes).filter(({ label }) => label === "X509 CRL");
  const lists = inPem.length === 0 ? [bytes] : inPem.map(({ der }) => der);
  const revoked = new Map<bigint, readonly string[]>();
  try {
    for (const { serial, issuer } of lists.flatMap(entriesIn))
      revoked.set(serial, [...(revoked.get(serial) ?? []), issuer]);
  } catch {
    throw new DerError("x509: malformed crl");
  }
  return revoked;
}

/** Who has revoked the serial number of `certificate`. */
export function revokedBy(
  revoked: RevokedSerials,
  { raw }: X509Certificate,
): "its issuer" | "another issuer" | undefined {
  const fields = signedFields(raw);
  // Certificates of version 1 have no version field.
  const [serial, , issuer] = fields[0]?.tag === DerTag.Integer ? fields : fields.slice(1);
  const issuers = revoked.get(serialOf(raw, serial!));
  if (issuers === undefined) return undefined;
  const attributes = attributesOf(raw, issuer!);
  const spellings = [attributes, attributes.filter(({ id }) => keptByGo.test(id))].map(nameKey);
  return spellings.some((name) => issuers.includes(name)) ? "its issuer" : "another issuer";
}

/**
 * Go's `CreateCRL`, which cfssl uses, writes the name of the CA again: in its own order and string types, and with only these
 * attributes (CN, serialNumber, C, L, ST, street, O, OU, postalCode).
 */
const keptByGo = /^5504(0[356789ab]|11)$/;

interface Entry {
  readonly serial: bigint;
  readonly issuer: string;
}

function entriesIn(der: Buffer): readonly Entry[] {
  let parts = signedFields(der);
  // Lists of version 1 have no version field.
  if (parts[0]?.tag === DerTag.Integer) parts = parts.slice(1);
  // The fields are the algorithm, the issuer, and one or two times.
  if (parts[0]?.tag !== DerTag.Sequence || parts[1]?.tag !== DerTag.Sequence || !isTime(parts[2]))
    throw new DerError("no list");
  const revoked = parts[isTime(parts[3]) ? 4 : 3];
  if (revoked?.tag !== DerTag.Sequence) return [];
  let issuer = nameKey(attributesOf(der, parts[1]));
  return derChildren(der, revoked).map((entry) => {
    const [serial, , extensions] = derChildren(der, entry);
    if (serial?.tag !== DerTag.Integer) throw new DerError("no serial number");
    issuer = (extensions && certificateIssuer(der, extensions)) ?? issuer;
    return { serial: serialOf(der, serial), issuer };
  });
}

/** In an indirect list, this extension names the issuer of its entry and of those that follow (section 5.3.3). */
function certificateIssuer(der: Buffer, extensions: DerElement): string | undefined {
  for (const extension of derChildren(der, extensions)) {
    const fields = derChildren(der, extension);
    if (hexOf(der, fields[0]!) !== "551d1d") continue;
    const { start, end } = fields.at(-1)!;
    const directoryName = derChildren(der, derElement(der, start, end)).find(({ tag }) => tag === 0xa4);
    return directoryName && nameKey(attributesOf(der, derChildren(der, directoryName)[0]!));
  }
  return undefined;
}

/** The fields that the signature of a certificate or list covers. */
function signedFields(der: Buffer): readonly DerElement[] {
  const whole = derElement(der, 0, der.length, DerTag.Sequence);
  return derChildren(der, derElement(der, whole.start, whole.end, DerTag.Sequence));
}

interface Attribute {
  readonly id: string;
  readonly text: string;
}

function attributesOf(der: Buffer, name: DerElement): readonly Attribute[] {
  return derChildren(der, name)
    .flatMap((part) => derChildren(der, part))
    .map((attribute) => {
      const [id, value] = derChildren(der, attribute);
      return { id: hexOf(der, id!), text: textOf(value!.tag, der.subarray(value!.start, value!.end)) };
    });
}

function textOf(tag: number, bytes: Buffer): string {
  if (tag === DerTag.BmpString) return Buffer.from(bytes).swap16().toString("utf16le");
  return bytes.toString(tag === DerTag.Utf8String ? "utf8" : "latin1");
}

/** Equal for two spellings of a name: string types, case and extra spaces do not count (section 7.1), and neither does the order. */
function nameKey(attributes: readonly Attribute[]): string {
  const folded = (text: string) => text.normalize("NFKC").toLowerCase().trim().replace(/\s+/g, " ");
  return JSON.stringify(attributes.map(({ id, text }) => `${id}=${folded(text)}`).sort());
}

function serialOf(der: Buffer, serial: DerElement): bigint {
  return BigInt(`0x${hexOf(der, serial) || "0"}`);
}

function hexOf(der: Buffer, { start, end }: DerElement): string {
  return der.toString("hex", start, end);
}

function isTime(element: DerElement | undefined): boolean {
  return element?.tag === DerTag.UtcTime || element?.tag === DerTag.GeneralizedTime;
}
