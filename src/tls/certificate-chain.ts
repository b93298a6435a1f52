/**
 * The second verifier. OpenSSL verifies every certificate chain first. If it refuses one, this file decides by the rules of Go's
 * crypto/x509, because OpenSSL refuses chains that work with etcd:
 *
 * - a certificate whose `keyUsage` has no signature, or that has the same subject as its CA;
 * - a certificate that names the old serial number or key id of a CA that was reissued with the same key and name;
 * - either of these below a version 1 root;
 * - a certificate below CAs that have certified each other.
 *
 * **It never admits what Go refuses.** It implements a subset of Go's verifier and refuses the rest: name constraints, policy
 * constraints and RSA-PSS signatures. Host names and revocation are checked elsewhere.
 */
import type { X509Certificate } from "node:crypto";
import { type CertificateFields, parseCertificate } from "./certificate-fields.js";

export type CertificateUse = "client" | "server";

/** Why a chain is refused; OpenSSL's code where Node.js has one. `tls-error.ts` has a sentence for each. */
export type ChainFault =
  | "UNABLE_TO_GET_ISSUER_CERT"
  | "CERT_HAS_EXPIRED"
  | "INVALID_PURPOSE"
  | "INVALID_CA"
  | "PATH_LENGTH_EXCEEDED"
  | "UNHANDLED_CRITICAL_EXTENSION"
  | "NAME_CONSTRAINTS"
  | "POLICY_CONSTRAINTS"
  | "INSECURE_SIGNATURE"
  | "UNSUPPORTED_SIGNATURE"
  | "UNSUPPORTED_KEY"
  | "MALFORMED_CERTIFICATE"
  | "REFUSED_BY_OPENSSL";

/**
 * The verdict on a chain that OpenSSL has refused with `opensslCode`: undefined if it is accepted after all.
 *
 * Node.js has the code UNSPECIFIED for violated name constraints, and for keys and signatures below OpenSSL's security level. Such a
 * refusal is final, and only the reason is looked for.
 */
export function secondVerdict(
  opensslCode: string,
  ...chain: Parameters<typeof chainFault>
): ChainFault | undefined {
  return chainFault(...chain) ?? (opensslCode === "UNSPECIFIED" ? "REFUSED_BY_OPENSSL" : undefined);
}

/**
 * `sent`: the certificate, and the issuers that came with it. `trusted`: the CAs, which need not be roots. Returns undefined if the
 * certificate is good for `use`.
 */
export function chainFault(
  sent: readonly X509Certificate[],
  trusted: readonly X509Certificate[],
  use: CertificateUse,
): ChainFault | undefined {
  const [leaf, ...issuers] = sent.map(parsed);
  if (sent.length === 0) return "UNABLE_TO_GET_ISSUER_CERT";
  // Go ends the handshake if it cannot parse any certificate that was sent, and skips those in a CA bundle.
  if (leaf === undefined || !issuers.every(isDefined)) return "MALFORMED_CERTIFICATE";
  if (![leaf, ...issuers].every(hasSupportedKey)) return "UNSUPPORTED_KEY";
  const roots = trusted.map(parsed).filter(isDefined);
  const fault = ownFault(leaf, use);
  if (fault !== undefined || roots.some(({ x509 }) => x509.raw.equals(leaf.x509.raw))) return fault;
  return new ChainSearch(roots, issuers, use).faultAbove([leaf]);
}

/** True if the name and the signature say so. Like Go, and unlike `checkIssued`, this ignores key ids and serial numbers. */
export function hasIssued(ca: X509Certificate, certificate: X509Certificate): boolean {
  return ca.subject === certificate.issuer && isSignedBy(ca, certificate);
}

/** The certificate that the other side of a connection sent, followed by the others that came with it. */
export function sentChain(leaf: X509Certificate | undefined): readonly X509Certificate[] {
  const chain: X509Certificate[] = [];
  for (let next = leaf; next !== undefined; next = next.issuerCertificate) chain.push(next);
  return chain;
}

interface Certificate extends CertificateFields {
  readonly x509: X509Certificate;
}

/** Trusted CAs are parsed once, not for each connection. */
const parsedBefore = new WeakMap<X509Certificate, Certificate>();

function parsed(x509: X509Certificate): Certificate | undefined {
  try {
    if (!parsedBefore.has(x509)) parsedBefore.set(x509, { ...parseCertificate(x509.raw), x509 });
    return parsedBefore.get(x509);
  } catch {
    return undefined;
  }
}

function isDefined(certificate: Certificate | undefined): certificate is Certificate {
  return certificate !== undefined;
}

/** Bounds the CPU time that a stranger can use. Go tries 100 issuers; real chains need fewer than ten. */
const issuersTriedMax = 24;

/** A depth-first search for a path to a trusted CA. */
class ChainSearch {
  private issuersTried = 0;

  constructor(
    private readonly roots: readonly Certificate[],
    private readonly intermediates: readonly Certificate[],
    private readonly use: CertificateUse,
  ) {}

  /** Undefined if `chain`, which begins with the leaf, can be continued up to a trusted CA. */
  faultAbove(chain: readonly Certificate[]): ChainFault | undefined {
    const last = chain.at(-1)!;
    let fault: ChainFault = "UNABLE_TO_GET_ISSUER_CERT";
    for (const issuer of [...this.roots, ...this.intermediates]) {
      if (!issuer.subject.equals(last.issuer)) continue;
      if (++this.issuersTried > issuersTriedMax) break;
      if (chain.some((one) => isSameEntity(one, issuer)) || !isSignedBy(issuer.x509, last.x509)) continue;
      const isRoot = this.roots.includes(issuer);
      const found =
        signatureFault(last) ??
        issuerFault(issuer, isRoot, chain.length - 1) ??
        ownFault(issuer, this.use) ??
        (isRoot ? undefined : this.faultAbove([...chain, issuer]));
      if (found === undefined) return undefined;
      if (fault === "UNABLE_TO_GET_ISSUER_CERT") fault = found;
    }
    return fault;
  }
}

/** Go's test for a loop. It also holds for two certificates of one CA from different issuers. */
function isSameEntity(a: Certificate, b: Certificate): boolean {
  const namesOf = ({ extensions }: Certificate) => extensions.alternativeNames?.toString("hex");
  return a.subject.equals(b.subject) && a.publicKey.equals(b.publicKey) && namesOf(a) === namesOf(b);
}

function isSignedBy(ca: X509Certificate, certificate: X509Certificate): boolean {
  try {
    return certificate.verify(ca.publicKey);
  } catch {
    // Node.js cannot read the key.
    return false;
  }
}

const anyUse = "551d2500";
const useIds: Readonly<Record<CertificateUse, string>> = {
  server: "2b06010505070301",
  client: "2b06010505070302",
};

/** What is checked for every certificate of a chain. A CA with `extendedKeyUsage` certifies only for those uses. */
function ownFault(certificate: Certificate, use: CertificateUse): ChainFault | undefined {
  const { hasUnknownCritical, constrains, extendedKeyUsages = [anyUse] } = certificate.extensions;
  if (hasUnknownCritical) return "UNHANDLED_CRITICAL_EXTENSION";
  const nowMs = Date.now();
  if (nowMs < certificate.notBeforeMs || nowMs > certificate.notAfterMs) return "CERT_HAS_EXPIRED";
  if (!extendedKeyUsages.some((id) => id === anyUse || id === useIds[use])) return "INVALID_PURPOSE";
  if (constrains !== undefined) return constrains === "names" ? "NAME_CONSTRAINTS" : "POLICY_CONSTRAINTS";
  return undefined;
}

/** `casBelow`: the number of CAs between `ca` and the leaf. */
function issuerFault(ca: Certificate, isRoot: boolean, casBelow: number): ChainFault | undefined {
  // Before version 3 there are no extensions, so such a certificate is a CA only if it is trusted.
  const { isCa = isRoot && ca.version < 3, signsCertificates = true, pathLengthMax } = ca.extensions;
  if (!isCa || !signsCertificates) return "INVALID_CA";
  if (casBelow > (pathLengthMax ?? casBelow)) return "PATH_LENGTH_EXCEEDED";
  return hasSupportedKey(ca) ? undefined : "UNSUPPORTED_KEY";
}

/** The limits of Go's crypto/rsa and crypto/tls. */
const rsaBits = { min: 1024, max: 8192 };

function hasSupportedKey({ hasKnownKeyType, x509 }: Certificate): boolean {
  try {
    const bits = x509.publicKey.asymmetricKeyDetails?.modulusLength ?? rsaBits.min;
    return hasKnownKeyType && bits >= rsaBits.min && bits <= rsaBits.max;
  } catch {
    return false;
  }
}

/** RSA and ECDSA with SHA-256, SHA-384 or SHA-512, and Ed25519. */
const secureSignatures = /^(06092a864886f70d01010[bcd](0500)?|06082a8648ce3d04030[234]|06032b6570)$/;
/** RSA with MD2, MD4, MD5 or SHA-1, and ECDSA with SHA-1. */
const insecureSignatures = /^(06092a864886f70d01010[2345]|06072a8648ce3d0401)/;

function signatureFault({ signatureAlgorithm }: Certificate): ChainFault | undefined {
  if (secureSignatures.test(signatureAlgorithm)) return undefined;
  return insecureSignatures.test(signatureAlgorithm) ? "INSECURE_SIGNATURE" : "UNSUPPORTED_SIGNATURE";
}
