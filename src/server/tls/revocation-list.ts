/**
 * Reads the serial numbers in a certificate revocation list (RFC 5280, section 5.1), in DER or PEM. Like in etcd, the
 * signature and dates of the list are not checked, because the operator provides the file.
 */
import { type DerElement, DerError, DerTag, derChildren, derElement } from "../../base/certificates/der.js";
import { pemBlocks } from "../../base/certificates/pem.js";

/**
 * The revoked serial numbers. In PEM there may be several lists, for example of a CA and of those below it. Throws
 * DerError if `bytes` is not a revocation list.
 */
export function parseRevocationLists(bytes: Buffer): ReadonlySet<bigint> {
  const inPem = pemBlocks(bytes).filter(({ label }) => label === "X509 CRL");
  const lists = inPem.length === 0 ? [bytes] : inPem.map(({ der }) => der);
  try {
    return new Set(lists.flatMap(serialsIn));
  } catch {
    throw new DerError("x509: malformed crl");
  }
}

function serialsIn(der: Buffer): readonly bigint[] {
  const list = derElement(der, 0, der.length, DerTag.Sequence);
  const body = derElement(der, list.start, list.end, DerTag.Sequence);
  let parts = derChildren(der, body);
  // Lists of version 1 have no version field.
  if (parts[0]?.tag === DerTag.Integer) parts = parts.slice(1);
  // The fields are the algorithm, the issuer, and one or two times.
  if (parts[0]?.tag !== DerTag.Sequence || parts[1]?.tag !== DerTag.Sequence || !isTime(parts[2]))
    throw new DerError("no list");
  const revoked = parts[isTime(parts[3]) ? 4 : 3];
  if (revoked?.tag !== DerTag.Sequence) return [];
  return derChildren(der, revoked).map((entry) => {
    const serial = derElement(der, entry.start, entry.end, DerTag.Integer);
    return BigInt(`0x${der.toString("hex", serial.start, serial.end) || "0"}`);
  });
}

function isTime(element: DerElement | undefined): boolean {
  return element?.tag === DerTag.UtcTime || element?.tag === DerTag.GeneralizedTime;
}
