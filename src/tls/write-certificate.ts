/** Writes X.509 certificates and revocation lists (RFC 5280) with ECDSA keys. This file encodes the DER structures, and Node.js makes the signatures. */
import { createHash, createPublicKey, type KeyObject, randomBytes, sign, X509Certificate } from "node:crypto";
import { isIP, isIPv4 } from "node:net";
import { DerReader, encodeDer as element, objectId, sequence, DerTag as Tag } from "./der.js";

/** Object identifiers in DER, as hexadecimal text. */
const Id = {
  /** ECDSA with these hashes: RFC 5758, section 3.2. */
  sha256: "2a8648ce3d040302",
  sha512: "2a8648ce3d040304",
  commonName: "550403",
  organization: "55040a",
  unit: "55040b",
  subjectKeyIdentifier: "551d0e",
  keyUsage: "551d0f",
  subjectAltName: "551d11",
  basicConstraints: "551d13",
  authorityKeyIdentifier: "551d23",
  extendedKeyUsage: "551d25",
  serverAuth: "2b06010505070301",
  clientAuth: "2b06010505070302",
} as const;

/** Section 4.2.1.3. */
const usageBits = {
  digitalSignature: 0x80,
  keyEncipherment: 0x20,
  keyCertSign: 0x04,
  cRLSign: 0x02,
} as const;

type Purpose = "serverAuth" | "clientAuth";

export interface Name {
  readonly attribute: "commonName" | "organization";
  readonly value: string;
  /** An organizational unit, which stands before the other attribute. */
  readonly unit?: string | undefined;
}

interface CertificateContent {
  readonly subject: Name;
  readonly publicKey: KeyObject;
  readonly notBefore: Date;
  /** No later than the year 9999. */
  readonly notAfter: Date;
  readonly isCa: boolean;
  readonly usages: readonly (keyof typeof usageBits)[];
  /** Empty: any. */
  readonly purposes: readonly Purpose[];
  /** Host names and IP addresses that the certificate is valid for. */
  readonly hosts: readonly string[];
}

export interface Signer {
  readonly name: Name;
  readonly privateKey: KeyObject;
  readonly hash: "sha256" | "sha512";
}

export function writeCertificate(content: CertificateContent, signer: Signer): X509Certificate {
  const serial = randomBytes(16);
  // DER integers are signed and have no leading zero byte. This makes the number positive and its first byte non-zero.
  serial[0] = (serial[0]! & 0x3f) | 0x40;
  // The signed part: TBSCertificate (section 4.1).
  const body = sequence(
    element(0xa0, element(Tag.Integer, Buffer.of(2))),
    element(Tag.Integer, serial),
    algorithmOf(signer),
    distinguishedName(signer.name),
    sequence(time(content.notBefore), time(content.notAfter)),
    distinguishedName(content.subject),
    content.publicKey.export({ type: "spki", format: "der" }),
    element(0xa3, sequence(...extensions(content, createPublicKey(signer.privateKey)))),
  );
  return new X509Certificate(signed(body, signer));
}

interface RevocationContent extends Pick<CertificateContent, "notBefore" | "notAfter"> {
  /** Hexadecimal, as `X509Certificate` shows those that `writeCertificate` draws. */
  readonly serials: readonly string[];
}

/** Returns a list of version 1 (section 5.1), in PEM. */
export function writeRevocationList(
  { serials, notBefore, notAfter }: RevocationContent,
  signer: Signer,
): string {
  const entries = serials.map((serial) =>
    sequence(element(Tag.Integer, Buffer.from(serial, "hex")), time(notBefore)),
  );
  const body = sequence(
    algorithmOf(signer),
    distinguishedName(signer.name),
    time(notBefore),
    time(notAfter),
    ...(entries.length > 0 ? [sequence(...entries)] : []),
  );
  const lines = signed(body, signer)
    .toString("base64")
    .replace(/.{1,64}/g, "$&\n");
  return `-----BEGIN X509 CRL-----\n${lines}-----END X509 CRL-----\n`;
}

function algorithmOf({ hash }: Signer): Buffer {
  return sequence(objectId(Id[hash]));
}

function signed(body: Buffer, signer: Signer): Buffer {
  // The first byte of a bit string is the number of its unused bits.
  const signature = element(Tag.BitString, Buffer.of(0), sign(signer.hash, body, signer.privateKey));
  return sequence(body, algorithmOf(signer), signature);
}

/** Section 4.1.2.4. Like Go, this prefers PrintableString. */
function distinguishedName({ attribute, value, unit }: Name): Buffer {
  const part = (id: string, text: string): Buffer => {
    const tag = /^[a-z\d '()+,./:=?-]*$/i.test(text) ? Tag.PrintableString : Tag.Utf8String;
    return element(Tag.Set, sequence(objectId(id), element(tag, Buffer.from(text))));
  };
  return sequence(...(unit === undefined ? [] : [part(Id.unit, unit)]), part(Id[attribute], value));
}

/** The extensions of section 4.2.1. Strict verifiers demand the key usage of a CA, and both key identifiers. */
function extensions(content: CertificateContent, signerKey: KeyObject): readonly Buffer[] {
  const { publicKey, isCa, usages, purposes, hosts } = content;
  const yes = element(Tag.Boolean, Buffer.of(0xff));
  const extension = (id: string, value: Buffer, ...critical: readonly Buffer[]): Buffer =>
    sequence(objectId(id), ...critical, element(Tag.OctetString, value));
  const list = (id: string, items: readonly Buffer[]): readonly Buffer[] =>
    items.length === 0 ? [] : [extension(id, sequence(...items))];
  const bits = usages.reduce((sum, usage) => sum | usageBits[usage], 0);
  // DER counts the zeros at the end as unused.
  const unusedBits = Math.log2(bits & -bits);
  const purposeIds = purposes.map((purpose) => objectId(Id[purpose]));
  return [
    extension(Id.keyUsage, element(Tag.BitString, Buffer.of(unusedBits, bits)), yes),
    ...list(Id.extendedKeyUsage, purposeIds),
    extension(Id.basicConstraints, isCa ? sequence(yes) : sequence(), yes),
    extension(Id.subjectKeyIdentifier, element(Tag.OctetString, keyId(publicKey))),
    ...list(Id.authorityKeyIdentifier, signerKey.equals(publicKey) ? [] : [element(0x80, keyId(signerKey))]),
    ...list(Id.subjectAltName, hosts.map(generalName)),
  ];
}

/** Section 4.2.1.2, the first method. */
function keyId(publicKey: KeyObject): Buffer {
  const info = new DerReader(publicKey.export({ type: "spki", format: "der" })).enter(Tag.Sequence);
  info.take(Tag.Sequence);
  return createHash("sha1").update(info.take(Tag.BitString).subarray(1)).digest();
}

/** Section 4.2.1.6: dNSName is [2], iPAddress [7]. */
function generalName(host: string): Buffer {
  return isIP(host) === 0 ? element(0x82, Buffer.from(host)) : element(0x87, addressBytes(host));
}

function addressBytes(address: string): Buffer {
  if (isIPv4(address)) return Buffer.from(address.split(".").map(Number));
  // URL normalizes an IPv6 address, and also converts an IPv4 part at its end to hexadecimal. The zone is removed first,
  // because it is valid only on this machine.
  const { hostname } = new URL(`http://[${address.replace(/%.*/, "")}]`);
  const [head, tail] = hostname
    .slice(1, -1)
    .split("::")
    .map((part) => (part === "" ? [] : part.split(":")));
  const zeros = Array<string>(8 - head!.length - (tail?.length ?? 0)).fill("0");
  const groups = [...head!, ...zeros, ...(tail ?? [])];
  return Buffer.from(groups.map((group) => group.padStart(4, "0")).join(""), "hex");
}

/** Section 4.1.2.5: the year has two digits until 2049, and four later. */
function time(at: Date): Buffer {
  const digits = `${at.toISOString().replace(/\D/g, "").slice(0, 14)}Z`;
  return at.getUTCFullYear() < 2050
    ? element(Tag.UtcTime, Buffer.from(digits.slice(2)))
    : element(Tag.GeneralizedTime, Buffer.from(digits));
}
