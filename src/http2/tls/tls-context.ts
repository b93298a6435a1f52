/** Secure contexts that trust CAs as Go does: each one that is listed, also if it is not a root. */
import { constants, type X509Certificate } from "node:crypto";
import { createSecureContext, type SecureContext, type SecureContextOptions } from "node:tls";

/**
 * The secure context of a server, or of a client with `withoutCycles(trusted)`. Without `trusted`, the other side's certificate is not
 * verified.
 */
export function trustingContext(
  options: SecureContextOptions,
  trusted: readonly X509Certificate[] | undefined,
): SecureContext {
  const trust = trusted && { ca: trusted.map(String), allowPartialTrustChain: true };
  // As in Go, a connection has one handshake. In a second one, the other side could show a certificate that nobody verifies.
  const secureOptions = (options.secureOptions ?? 0) | constants.SSL_OP_NO_RENEGOTIATION;
  return createSecureContext({ ...options, ...trust, secureOptions });
}

/** The context for connections to servers. */
export function clientContext(
  options: SecureContextOptions,
  trusted: readonly X509Certificate[] | undefined,
): SecureContext {
  return trustingContext(options, trusted && withoutCycles(trusted));
}

/**
 * After a client's handshake, Node.js follows the issuers of the server's certificate through the trusted CAs until one is self-signed.
 * With two CAs that have certified each other, it never returns. So OpenSSL does not get the certificates that lie on a cycle of names.
 * The second verifier has them all.
 */
function withoutCycles(trusted: readonly X509Certificate[]): readonly X509Certificate[] {
  const links = trusted
    .filter((ca) => !ca.checkIssued(ca))
    .map((ca) => ({ ca, subject: comparable(ca.subject), issuer: comparable(ca.issuer) }));
  const cyclic = links.filter((start) => {
    const reached = new Set([start]);
    for (const link of reached) {
      if (link !== start && link.issuer === start.subject) return true;
      for (const above of links) if (above.subject === link.issuer) reached.add(above);
    }
    return false;
  });
  return trusted.filter((one) => !cyclic.some(({ ca }) => ca === one));
}

/** OpenSSL ignores case and extra white space in names. Node.js gives undefined for an empty name, and escapes some spaces. */
function comparable(name: string | undefined): string {
  return (name ?? "").toLowerCase().replace(/\\0[9a-d]|[\\\s]/g, "");
}
