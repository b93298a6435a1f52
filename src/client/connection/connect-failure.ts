/** Tells from the errors of Node.js, OpenSSL and HTTP/2 why an endpoint takes no connection. */
import type { X509Certificate } from "node:crypto";
import { HandshakeError } from "../../http2/client/client-connect.js";
import { certificateFault, type TlsSocketError, tlsErrorText } from "../../tls/tls-error.js";
import type { TlsProblem } from "../errors.js";

export interface ConnectFailure {
  /** Names the endpoint. Uses the words of Go's TLS where it has some, because etcd's users know them. */
  readonly text: string;
  /** Undefined if the failure has nothing to do with TLS. */
  readonly problem: TlsProblem | undefined;
  /** False if the server may accept a later connection without a change of certificates or settings. */
  readonly isFinal: boolean;
}

/** The client's TLS state: the certificate that it presents, or undefined without TLS. */
type OwnTls = { readonly certificate: X509Certificate | undefined } | undefined;

/** `name`: the endpoint. */
export function connectFailure(name: string, error: Error, tls: OwnTls): ConnectFailure {
  // A host with several addresses.
  if (error instanceof AggregateError) {
    const failures = error.errors.map((one) => connectFailure(name, one, tls));
    const shown = failures.find(({ problem }) => problem !== undefined) ?? failures[0]!;
    return { ...shown, isFinal: failures.every(({ isFinal }) => isFinal) };
  }
  if (error instanceof HandshakeError) {
    const { text, ...failure } = handshakeFailure(error, tls);
    return { ...failure, text: `cannot connect to ${name}: ${text}` };
  }
  return { text: unreachableText(name, error), problem: undefined, isFinal: false };
}

function unreachableText(name: string, { code, message, syscall }: NodeJS.ErrnoException): string {
  if (syscall === "getaddrinfo") return `cannot find the host name of ${name}`;
  if (code === "ECONNREFUSED") return `nothing listens at ${name}: connection refused`;
  if (code === "ENOENT") return `nothing listens at ${name}: no such file or directory`;
  return `cannot connect to ${name}: ${message}`;
}

function handshakeFailure({ stage, tlsError, message }: HandshakeError, tls: OwnTls): ConnectFailure {
  if (tlsError !== undefined) return tlsFailure(tlsError, tls?.certificate);
  if (stage === "http2") return { problem: undefined, text: message, isFinal: false };
  // The server gave no reason. One that stops does the same, and so does a proxy without a server behind it.
  if (tls !== undefined) return { problem: "client-certificate", text: message, isFinal: false };
  const text =
    "the server closed the connection without an answer; it may use TLS, which needs an https endpoint";
  return { problem: "tls-server", text, isFinal: false };
}

const refusedCertificate = /_ALERT_(\w{0,20}CERTIFICATE|UNKNOWN_CA$|ACCESS_DENIED$)/;

function tlsFailure(error: TlsSocketError, own: X509Certificate | undefined): ConnectFailure {
  const hasCertificate = own !== undefined;
  const { code = "", reason = error.message } = error;
  const fault = certificateFault(error);
  if (fault !== undefined) return { ...fault, isFinal: true };
  // With TLS 1.2, some servers report a missing certificate as a failed handshake.
  const isMissing = !hasCertificate && code.endsWith("_ALERT_HANDSHAKE_FAILURE");
  if (isMissing || refusedCertificate.test(code)) {
    const verb = hasCertificate ? "does not accept the" : "requires a";
    const dates = hasCertificate && code.endsWith("_EXPIRED") ? `; ${validityText(own)}` : "";
    const text = `the server ${verb} client certificate (${reason})${dates}`;
    return { problem: "client-certificate", text, isFinal: true };
  }
  if (code === "ERR_SSL_WRONG_VERSION_NUMBER") {
    return { problem: "plain-server", text: tlsErrorText(error), isFinal: true };
  }
  if (code === "ECONNRESET") {
    const text = "the server closed the connection during the TLS handshake; it may not use TLS";
    return { problem: "plain-server", text, isFinal: false };
  }
  return { problem: "handshake", text: `TLS handshake failed: ${reason}`, isFinal: false };
}

/** TLS has one alert for a certificate that has expired, one that is not valid yet, and one whose CA has expired. The dates tell which. */
function validityText({ validFrom, validTo }: X509Certificate): string {
  const [from, to] = [validFrom, validTo].map((time) => new Date(time).toJSON());
  return `this client's own certificate is valid from ${from} to ${to}`;
}
