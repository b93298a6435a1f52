/**
 * Creates a self-signed certificate (RFC 5280) for `--auto-tls`. Subject, key type, usages and extensions are fixed, and
 * the same as in etcd's certificates. This file writes the DER structures (X.690). Node.js creates keys and signatures.
 */
import { createHash, generateKeyPairSync, type KeyObject, randomBytes, sign } from "node:crypto";
import { isIP, isIPv4 } from "node:net";
import { encodeDer as element, DerTag as Tag } from "../../base/certificates/der.js";

export interface SelfSigned {
  /** Both in PEM. */
  readonly certificate: string;
  readonly privateKey: string;
}

export interface SelfSignedOptions {
  /** Host names and IP addresses that the certificate is valid for. "" is ignored. */
  readonly hosts: readonly string[];
  readonly notBefore: Date;
  /** No later than the year 9999. */
  readonly notAfter: Date;
}

/** Object identifiers in DER, as hexadecimal text. */
const Id = {
  /** RFC 5758, section 3.2. */
  ecdsaWithSha512: "2a8648ce3d040304",
  organization: "55040a",
  subjectKeyIdentifier: "551d0e",
  keyUsage: "551d0f",
  subjectAltName: "551d11",
  basicConstraints: "551d13",
  extendedKeyUsage: "551d25",
  serverAuth: "2b06010505070301",
} as const;

/** Length of an uncompressed P-521 point. An encoded public key ends with it. */
const pointBytes = 133;

export function makeSelfSigned(options: SelfSignedOptions): SelfSigned {
  const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-521" });
  const algorithm = sequence(objectId(Id.ecdsaWithSha512));
  const body = certificateBody(options, publicKey, algorithm);
  const certificate = sequence(body, algorithm, bitString(sign("sha512", body, privateKey)));
  const lines = certificate.toString("base64").replace(/.{1,64}/g, "$&\n");
  return {
    certificate: `-----BEGIN CERTIFICATE-----\n${lines}-----END CERTIFICATE-----\n`,
    privateKey: privateKey.export({ type: "sec1", format: "pem" }).toString(),
  };
}

/** The signed part of the certificate: TBSCertificate (section 4.1). */
function certificateBody(options: SelfSignedOptions, publicKey: KeyObject, algorithm: Buffer): Buffer {
  const serial = randomBytes(16);
  // DER integers are signed and have no leading zero byte. This makes the number positive and its first byte non-zero.
  serial[0] = (serial[0]! & 0x3f) | 0x40;
  const etcd = element(Tag.PrintableString, Buffer.from("etcd"));
  const name = sequence(element(Tag.Set, sequence(objectId(Id.organization), etcd)));
  const key = publicKey.export({ type: "spki", format: "der" });
  return sequence(
    element(0xa0, element(Tag.Integer, Buffer.of(2))),
    element(Tag.Integer, serial),
    algorithm,
    name,
    sequence(time(options.notBefore), time(options.notAfter)),
    name,
    key,
    element(0xa3, sequence(...extensions(options.hosts, key.subarray(-pointBytes)))),
  );
}

/** The extensions of section 4.2.1. */
function extensions(hosts: readonly string[], publicPoint: Buffer): readonly Buffer[] {
  const critical = element(Tag.Boolean, Buffer.of(0xff));
  const extension = (id: string, value: Buffer, ...flags: readonly Buffer[]): Buffer =>
    sequence(objectId(id), ...flags, element(Tag.OctetString, value));
  // Bits 0, 2 and 6: digitalSignature, keyEncipherment and cRLSign. The first byte says that one bit is unused.
  const usages = element(Tag.BitString, Buffer.of(1, 0b1010_0010));
  const keyId = createHash("sha1").update(publicPoint).digest();
  const names = hosts.filter((host) => host !== "").map(generalName);
  return [
    extension(Id.keyUsage, usages, critical),
    extension(Id.extendedKeyUsage, sequence(objectId(Id.serverAuth))),
    // The certificate is also a CA. A client that trusts it can verify the server.
    extension(Id.basicConstraints, sequence(critical), critical),
    extension(Id.subjectKeyIdentifier, element(Tag.OctetString, keyId)),
    ...(names.length === 0 ? [] : [extension(Id.subjectAltName, sequence(...names))]),
  ];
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

function sequence(...parts: readonly Buffer[]): Buffer {
  return element(Tag.Sequence, ...parts);
}

function objectId(hex: string): Buffer {
  return element(Tag.ObjectId, Buffer.from(hex, "hex"));
}

/** A bit string of whole bytes. Its first byte is the number of unused bits, 0. */
function bitString(bytes: Buffer): Buffer {
  return element(Tag.BitString, Buffer.of(0), bytes);
}
