/** Asks the second verifier about a connection whose chain OpenSSL has refused. */
import type { X509Certificate } from "node:crypto";
import type { TLSSocket } from "node:tls";
import {
  type CertificateUse,
  type ChainFault,
  secondVerdict,
  sentChain,
} from "../../tls/certificate-chain.js";
import { chainError } from "../../tls/tls-error.js";

/**
 * Node.js 20 leaks the intermediate certificates each time that the whole chain is read, and whoever is refused tries again and again. So
 * a refusal holds for this long while the certificate, OpenSSL's verdict and the trusted CAs stay the same, ms.
 */
const refusalHoldsMs = 30_000;
const refusalsMax = 256;

interface Refusal {
  readonly about: string;
  readonly fault: ChainFault;
  readonly untilMs: number;
}

/** The recent refusals for each list of trusted CAs. */
const refusals = new WeakMap<object, readonly Refusal[]>();

/** The other side's certificate, with the rest of its chain as `issuerCertificate`. Errors: TlsSocketError if it stays refused. */
export function verifyAgain(
  socket: TLSSocket,
  opensslCode: string,
  trusted: readonly X509Certificate[],
  use: CertificateUse,
): X509Certificate {
  const about = `${socket.getPeerCertificate().fingerprint256} ${opensslCode}`;
  const nowMs = performance.now();
  const recent = (refusals.get(trusted) ?? []).filter(({ untilMs }) => untilMs > nowMs);
  const known = recent.find((refusal) => refusal.about === about);
  if (known !== undefined) throw chainError(known.fault);
  // In Node.js 20, only the first call returns the whole chain.
  const sent = sentChain(socket.getPeerX509Certificate());
  const fault = secondVerdict(opensslCode, sent, trusted, use);
  if (fault === undefined) return sent[0]!;
  refusals.set(trusted, [...recent, { about, fault, untilMs: nowMs + refusalHoldsMs }].slice(-refusalsMax));
  throw chainError(fault);
}
