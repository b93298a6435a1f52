/**
 * Parses the fields of a certificate (RFC 5280, section 4.1) that `certificate-chain.ts` needs and Node.js does not expose. The parser is
 * at least as strict as that of Go's crypto/x509: what Go cannot parse throws here too.
 *
 * Object identifiers are the hexadecimal form of their DER content.
 */
import { isUtf8 } from "node:buffer";
import { DerError, DerReader, DerTag } from "./der.js";

export interface CertificateFields {
  readonly version: number;
  /** The whole AlgorithmIdentifier, in hexadecimal. */
  readonly signatureAlgorithm: string;
  /** Go compares names byte by byte. */
  readonly issuer: Buffer;
  readonly subject: Buffer;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  readonly publicKey: Buffer;
  /** True for RSA, P-256, P-384, P-521 and Ed25519, encoded as Go requires. */
  readonly hasKnownKeyType: boolean;
  readonly extensions: Extensions;
}

interface Extensions {
  /** The CA flag of `basicConstraints`; undefined without that extension. */
  isCa?: boolean;
  pathLengthMax?: number;
  /** True if `keyUsage` allows signing certificates; undefined without that extension. */
  signsCertificates?: boolean;
  extendedKeyUsages?: readonly string[];
  /** The value of `subjectAltName`. */
  alternativeNames?: Buffer;
  /** Name constraints, policy constraints or policy mappings. Their values are not parsed. */
  constrains?: "names" | "policies";
  hasUnknownCritical?: boolean;
}

/** Throws DerError if the certificate is malformed. */
export function parseCertificate(der: Buffer): CertificateFields {
  const certificate = only(der, DerTag.Sequence);
  const body = certificate.enter(DerTag.Sequence);
  const version = body.isAt(0xa0) ? only(body.take(0xa0)).natural() + 1 : 1;
  body.natural();
  const algorithm = body.take(DerTag.Sequence);
  check(version <= 3 && algorithm.equals(certificate.take(DerTag.Sequence)));
  check(certificate.take(DerTag.BitString)[0] === 0);
  const issuer = checkedName(body.take(DerTag.Sequence));
  const validity = body.enter(DerTag.Sequence);
  const [notBeforeMs, notAfterMs] = [timeMs(validity), timeMs(validity)];
  const subject = checkedName(body.take(DerTag.Sequence));
  const publicKey = body.take(DerTag.Sequence);
  const extensions = version === 3 && body.isAt(0xa3) ? parseExtensions(body.take(0xa3)) : {};
  check(body.isDone && certificate.isDone);
  return {
    version,
    signatureAlgorithm: algorithm.toString("hex"),
    issuer,
    subject,
    notBeforeMs,
    notAfterMs,
    publicKey,
    hasKnownKeyType: isKnownKey(new DerReader(publicKey)),
    extensions,
  };
}

function check(isWellFormed: boolean): void {
  if (!isWellFormed) throw new DerError("malformed certificate");
}

/** A reader of `der`, which must be one element. With `tag`, a reader of that element's content. */
function only(der: Buffer, tag?: number): DerReader {
  const reader = new DerReader(der);
  const element = reader.next();
  check(reader.isDone && (tag === undefined || tag === element.tag));
  return new DerReader(tag === undefined ? der : element.content);
}

const isAscii = (bytes: Buffer): boolean => bytes.every((byte) => byte < 0x80);

/** The string types that Go allows in a name, by tag: UTF8String, NumericString, PrintableString, T61String, IA5String, BMPString. */
const stringTypes: Readonly<Record<number, (bytes: Buffer) => boolean>> = {
  12: isUtf8,
  18: (bytes) => /^[\d ]*$/.test(bytes.toString("latin1")),
  19: (bytes) => /^[A-Za-z\d '()+,./:=?*&-]*$/.test(bytes.toString("latin1")),
  20: () => true,
  22: isAscii,
  30: (bytes) => bytes.length % 2 === 0 && bytes.every((byte, at) => at % 2 === 1 || byte < 0xd8),
};

function checkedName(name: Buffer): Buffer {
  for (const part of new DerReader(name).each(DerTag.Set)) {
    for (const attribute of part.each(DerTag.Sequence)) {
      attribute.objectId();
      const { tag, content } = attribute.next();
      check(stringTypes[tag]?.(content) === true);
    }
  }
  return name;
}

function timeMs(validity: DerReader): number {
  const { tag, content } = validity.next();
  check(tag === DerTag.UtcTime || tag === DerTag.GeneralizedTime);
  const text = content.toString("latin1");
  const century = tag === DerTag.GeneralizedTime ? "" : text < "50" ? "20" : "19";
  const iso = `${century}${text}`.replace(/^(\d{4})(..)(..)(..)(..)(..)Z$/, "$1-$2-$3T$4:$5:$6.000Z");
  const time = new Date(iso);
  // Date accepts February 30.
  check(time.toJSON() === iso);
  return time.getTime();
}

const rsaKey = "06092a864886f70d0101010500";
const ed25519Key = "06032b6570";
const curveKeys = ["06082a8648ce3d030107", "06052b81040022", "06052b81040023"].map(
  (curve) => `06072a8648ce3d0201${curve}`,
);

function isKnownKey(info: DerReader): boolean {
  const algorithm = info.take(DerTag.Sequence).toString("hex");
  const bits = info.take(DerTag.BitString);
  check(bits[0] === 0);
  // Go does not read compressed points.
  if (curveKeys.includes(algorithm)) return bits[1] === 4;
  if (algorithm !== rsaKey) return algorithm === ed25519Key;
  const numbers = only(bits.subarray(1), DerTag.Sequence);
  numbers.natural();
  const exponent = numbers.natural();
  return exponent >= 3 && exponent < 2 ** 31;
}

function parseExtensions(der: Buffer): Extensions {
  const extensions: Extensions = {};
  const seen = new Set<string>();
  for (const extension of only(der, DerTag.Sequence).each(DerTag.Sequence)) {
    const id = extension.objectId();
    const isCritical = extension.optionalBoolean();
    const value = extension.take(DerTag.OctetString);
    check(!seen.has(id));
    seen.add(id);
    const parse = extensionParsers[id];
    if (parse !== undefined) Object.assign(extensions, parse(value, isCritical));
    else if (isCritical) extensions.hasUnknownCritical = true;
  }
  return extensions;
}

/** The extensions that Go parses (section 4.2). Some are only checked for their form. */
const extensionParsers: Readonly<
  Record<string, (value: Buffer, isCritical: boolean) => Extensions | undefined>
> = {
  "551d0e": function subjectKeyIdentifier(value, isCritical): undefined {
    only(value, DerTag.OctetString);
    check(!isCritical);
  },
  "551d0f": function keyUsage(value) {
    const bits = only(value).take(DerTag.BitString);
    const [unused = 8, first = 0] = bits;
    check(unused < 8 && (bits.length === 1 ? unused : bits.at(-1)! % 2 ** unused) === 0);
    return { signsCertificates: (first & 0x04) !== 0 };
  },
  "551d11": function subjectAltName(value, isCritical) {
    const names = only(value, DerTag.Sequence);
    let hasKnownName = false;
    while (!names.isDone) hasKnownName = isKnownName(names.next()) || hasKnownName;
    return { alternativeNames: value, ...(isCritical && !hasKnownName && { hasUnknownCritical: true }) };
  },
  "551d13": function basicConstraints(value) {
    const fields = only(value, DerTag.Sequence);
    const isCa = fields.optionalBoolean();
    if (fields.isDone) return { isCa };
    const pathLengthMax = fields.natural();
    check(Number.isSafeInteger(pathLengthMax));
    return { isCa, pathLengthMax };
  },
  "551d1e": function nameConstraints() {
    return { constrains: "names" };
  },
  "551d1f": function crlDistributionPoints(value): undefined {
    for (const point of only(value, DerTag.Sequence).each(DerTag.Sequence)) {
      if (!point.isAt(0xa0)) continue;
      const names = point.enter(0xa0).enter(0xa0);
      while (!names.isDone) names.next();
    }
  },
  "551d20": function certificatePolicies(value): undefined {
    const ids = only(value, DerTag.Sequence)
      .each(DerTag.Sequence)
      .map((policy) => policy.objectId());
    check(new Set(ids).size === ids.length);
  },
  "551d21": function policyMappings() {
    return { constrains: "policies" };
  },
  "551d23": function authorityKeyIdentifier(value, isCritical): undefined {
    const fields = only(value, DerTag.Sequence);
    while (!fields.isDone) fields.next();
    check(!isCritical);
  },
  "551d24": function policyConstraints() {
    return { constrains: "policies" };
  },
  "551d25": function extendedKeyUsage(value) {
    const list = only(value, DerTag.Sequence);
    const extendedKeyUsages: string[] = [];
    while (!list.isDone) extendedKeyUsages.push(list.objectId());
    return { extendedKeyUsages };
  },
  // It has an effect only together with policy constraints.
  "551d36": function inhibitAnyPolicy(value): undefined {
    check(Number.isSafeInteger(only(value).natural()));
  },
  "2b06010505070101": function authorityInfoAccess(value, isCritical): undefined {
    for (const access of only(value, DerTag.Sequence).each(DerTag.Sequence)) {
      access.objectId();
      access.next();
    }
    check(!isCritical);
  },
};

/** A subset of what Go's `url.Parse` accepts: a scheme, a host name with an optional port, and a path and query without odd escapes. */
const plainUri =
  /^[a-z][a-z\d+.-]*:(?:\/\/(?:[\w-]+(?:\.[\w-]+)*(?::\d+)?)?(?=[/?]|$)|(?!\/\/))(?:[\w.~!$&'()*+,;=:@/?-]|%[\da-f]{2})*$/i;

/** True for an email address, a host name, a URI or an IP address (section 4.2.1.6). Throws if one of these is malformed. */
function isKnownName({ tag, content }: { readonly tag: number; readonly content: Buffer }): boolean {
  if (tag === 0x81 || tag === 0x82) check(isAscii(content));
  else if (tag === 0x86) check(plainUri.test(content.toString("latin1")));
  else if (tag === 0x87) check(content.length === 4 || content.length === 16);
  else return false;
  return true;
}
