/**
 * Writes the TLS alert that tells a client why its certificate is refused. Node.js lets OpenSSL finish each handshake whatever the
 * verdict, and has no call that sends an alert.
 *
 * An answer in HTTP/2 is no substitute. It must begin with SETTINGS, after which gRPC's clients take the endpoint for a working one.
 */

import { type CipherGCMTypes, createCipheriv, createHmac } from "node:crypto";
import { certificateFault, RefusedCertificate, type TlsSocketError } from "../../tls/tls-error.js";

/** RFC 8446, section 6. */
const Alert = {
  BadCertificate: 42,
  CertificateRevoked: 44,
  CertificateExpired: 45,
  UnknownCa: 48,
  AccessDenied: 49,
  InternalError: 80,
} as const;

/** The alert for an error of the chain's verification or of `admit`. */
export function alertFor(error: TlsSocketError): number {
  // Anything else is the server's fault, such as a revocation list that cannot be read. Clients keep trying then.
  if (!(error instanceof RefusedCertificate)) return Alert.InternalError;
  const problem = certificateFault(error)?.problem;
  if (problem === "expired") return Alert.CertificateExpired;
  if (problem === "unknown-authority") return Alert.UnknownCa;
  if (error.code === "REVOKED") return Alert.CertificateRevoked;
  return error.code === "NOT_ALLOWED" ? Alert.AccessDenied : Alert.BadCertificate;
}

const fatal = 2;
const ContentType = { Alert: 21, ApplicationData: 23 } as const;

function recordHeader(type: number, length: number): Buffer {
  return Buffer.of(type, 3, 3, 0, length);
}

/** The alert record for TLS 1.2, sent in place of the server's ChangeCipherSpec. Until then, records are not encrypted. */
export function plainAlert(alert: number): Buffer {
  return Buffer.concat([recordHeader(ContentType.Alert, 2), Buffer.of(fatal, alert)]);
}

/** The suites of TLS 1.3 that OpenSSL enables by default, and the only ones that Go has. */
const suites: Readonly<Record<string, readonly [cipher: string, keyBytes: number, hash: string]>> = {
  TLS_AES_128_GCM_SHA256: ["aes-128-gcm", 16, "sha256"],
  TLS_AES_256_GCM_SHA384: ["aes-256-gcm", 32, "sha384"],
  TLS_CHACHA20_POLY1305_SHA256: ["chacha20-poly1305", 32, "sha256"],
};
const nonceBytes = 12;
const tagBytes = 16;

/**
 * The alert record for TLS 1.3: the first record under the server's application traffic secret (RFC 8446, sections 5.2 and 7.3). Its sequence
 * number is 0, so its nonce is the IV. Undefined for another suite.
 */
export function sealedAlert(alert: number, suite: string, secret: Buffer): Buffer | undefined {
  if (suites[suite] === undefined) return undefined;
  const [name, keyBytes, hash] = suites[suite];
  const [key, iv] = [expandLabel(hash, secret, "key", keyBytes), expandLabel(hash, secret, "iv", nonceBytes)];
  const content = Buffer.of(fatal, alert, ContentType.Alert);
  const header = recordHeader(ContentType.ApplicationData, content.length + tagBytes);
  const cipher = createCipheriv(name as CipherGCMTypes, key, iv, { authTagLength: tagBytes }).setAAD(header);
  return Buffer.concat([header, cipher.update(content), cipher.final(), cipher.getAuthTag()]);
}

/** HKDF-Expand-Label without a context (section 7.1), for at most the length of one hash. */
function expandLabel(hash: string, secret: Buffer, label: string, length: number): Buffer {
  const name = Buffer.from(`tls13 ${label}`);
  const firstBlock = Buffer.of(0, length, name.length, ...name, 0, 1);
  return createHmac(hash, secret).update(firstBlock).digest().subarray(0, length);
}
