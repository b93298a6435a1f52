/** Says why a TLS connection failed, in the words of Go's TLS where it has some, because etcd's users know them. */
import type { ChainFault } from "./certificate-chain.js";

/** An error of a TLS socket, or of the verification of a certificate. */
export interface TlsSocketError extends Error {
  readonly code?: string | undefined;
  /** OpenSSL's text. */
  readonly reason?: string;
}

/** Why the other side's certificate was refused. */
interface CertificateFault {
  readonly problem: "unknown-authority" | "expired" | "wrong-name";
  readonly text: string;
}

const unknownAuthority =
  /^(UNABLE_TO_GET_ISSUER_CERT|UNABLE_TO_VERIFY_LEAF|SELF_SIGNED_CERT|DEPTH_ZERO_SELF_SIGNED|CERT_UNTRUSTED)/;

const wrongHost = "ERR_TLS_CERT_ALTNAME_INVALID";

export function certificateFault({ code = "", message }: TlsSocketError): CertificateFault | undefined {
  if (unknownAuthority.test(code))
    return { problem: "unknown-authority", text: chainTexts.UNABLE_TO_GET_ISSUER_CERT };
  if (code === "CERT_HAS_EXPIRED" || code === "CERT_NOT_YET_VALID")
    return { problem: "expired", text: chainTexts.CERT_HAS_EXPIRED };
  return code === wrongHost ? { problem: "wrong-name", text: message } : undefined;
}

const chainTexts: Readonly<Record<ChainFault, string>> = {
  UNABLE_TO_GET_ISSUER_CERT: "x509: certificate signed by unknown authority",
  CERT_HAS_EXPIRED: "x509: certificate has expired or is not yet valid",
  INVALID_PURPOSE: "x509: certificate specifies an incompatible key usage",
  INVALID_CA: "x509: certificate signed by unknown authority: its issuer is not allowed to sign certificates",
  PATH_LENGTH_EXCEEDED: "x509: too many intermediates for path length constraint",
  UNHANDLED_CRITICAL_EXTENSION: "x509: unhandled critical extension",
  NAME_CONSTRAINTS:
    "x509: a CA of the chain has name constraints, and OpenSSL refuses the chain; a name may not be permitted",
  POLICY_CONSTRAINTS: "x509: the chain has policy constraints or mappings, and OpenSSL refuses it",
  INSECURE_SIGNATURE: "x509: cannot verify signature: insecure algorithm (SHA-1 or MD5)",
  UNSUPPORTED_SIGNATURE: "x509: the chain has an uncommon signature algorithm, and OpenSSL refuses it",
  UNSUPPORTED_KEY: "x509: a key of the chain is too short, too long or of an unsupported type",
  MALFORMED_CERTIFICATE: "x509: malformed certificate",
  REFUSED_BY_OPENSSL: "x509: OpenSSL refuses the chain; its RSA keys may need 2048 bits or more",
};

/** This side's verdict on the other side's certificate. The message is etcd's, where it has one. */
export class RefusedCertificate extends Error {
  constructor(
    readonly code: ChainFault | typeof wrongHost | "MISSING" | "NOT_ALLOWED" | "REVOKED" | "WRONG_ADDRESS",
    message: string,
  ) {
    super(message);
  }
}

export function chainError(code: ChainFault): RefusedCertificate {
  return new RefusedCertificate(code, chainTexts[code]);
}

/** The error for a certificate with these alternative names that is not valid for `host`. */
export function wrongHostError(
  { addresses, names }: { readonly addresses: readonly string[]; readonly names: readonly string[] },
  host: string,
): RefusedCertificate {
  const all = [...names.map((name) => `DNS:${name}`), ...addresses.map((address) => `IP Address:${address}`)];
  const text = `x509: certificate is valid for ${all.join(", ") || "no name"}, not ${host}`;
  return new RefusedCertificate(wrongHost, text);
}

const otherTexts: Readonly<Record<string, string>> = {
  ERR_SSL_PEER_DID_NOT_RETURN_A_CERTIFICATE: "tls: client didn't provide a certificate",
  ERR_SSL_HTTP_REQUEST: "tls: first record does not look like a TLS handshake",
  ERR_SSL_WRONG_VERSION_NUMBER: "tls: first record does not look like a TLS handshake",
};

export function tlsErrorText(error: TlsSocketError): string {
  const { code = "", reason, message } = error;
  const fault = certificateFault(error)?.text ?? otherTexts[code];
  if (fault !== undefined) return fault;
  // The other side names its reason: "tlsv13 alert certificate required".
  return code.includes("_ALERT_") ? `remote error: ${reason}` : (reason ?? message);
}

/** The text for a server that closes a connection after the handshake, without an answer. */
export const closedAfterHandshake =
  "the server closed the connection after the TLS handshake; it may not accept the client certificate";
export const closedAfterHandshakeCode = "CLOSED_AFTER_HANDSHAKE";

/** The `code` of the client's process warning about a certificate that etcd's clients would refuse. */
export const certificateWarningCode = "QUORATE_CERTIFICATE";

/** The side that has refused a TLS connection, which proves that the other program runs. Undefined for any other failure. */
export function refusingSide(error: TlsSocketError): "local" | "remote" | undefined {
  const code = String(error.code);
  if (code.includes("_ALERT_") || code === closedAfterHandshakeCode) return "remote";
  return error instanceof RefusedCertificate || code in otherTexts ? "local" : undefined;
}
