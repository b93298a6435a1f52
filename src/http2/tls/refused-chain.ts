/** Asks the second verifier about a connection whose chain OpenSSL has refused. */
import type { X509Certificate } from "node:crypto";
import type { TLSSocket } from "node:tls";
import { type CertificateUse, secondVerdict, sentChain } from "../../tls/certificate-chain.js";
import { chainError } from "../../tls/tls-error.js";

/** The other side's certificate, with the rest of its chain as `issuerCertificate`. Errors: TlsSocketError if it stays refused. */
export function verifyAgain(
  socket: TLSSocket,
  opensslCode: string,
  trusted: readonly X509Certificate[],
  use: CertificateUse,
): X509Certificate {
  const sent = sentChain(socket.getPeerX509Certificate());
  const fault = secondVerdict(opensslCode, sent, trusted, use);
  if (fault !== undefined) throw chainError(fault);
  return sent[0]!;
}
