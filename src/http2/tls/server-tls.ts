/** The server's side of a TLS handshake. Nothing is read from a client before its certificate is verified and admitted. */

import { constants, type X509Certificate } from "node:crypto";
import type { Socket } from "node:net";
import { type SecureContext, type SecureContextOptions, TLSSocket } from "node:tls";
import { readCertificates } from "../../base/certificates/pem.js";
import { type TlsSocketError, tlsErrorText } from "../../base/certificates/tls-error.js";
import type { LogFields } from "../../base/logger.js";
import { emitTlsErrors, hasPeerClosed, opensslRefusal } from "../../base/runtime/tls-server.js";
import { processLoop } from "../../loop/process-loop.js";
import { fairTimeout } from "../fair-timer.js";
import { http2Limits } from "../limits.js";
import { formatRemoteAddress } from "../server/remote-address.js";
import type { GrpcServerOptions, TlsListenOptions } from "../server/server-contract.js";
import { alternativeNames } from "./certificate-name.js";
import { recordVerifiedCertificate } from "./connection-identity.js";
import { verifyAgain } from "./refused-chain.js";
import { trustingContext } from "./tls-context.js";

interface Credentials {
  readonly secureContext: SecureContext;
  readonly trusted: readonly X509Certificate[];
}

export class ServerTls {
  private credentials: Credentials;

  /** `refused` gets the log fields of each connection that is refused. Their names are etcd's. */
  constructor(
    private readonly options: TlsListenOptions,
    private readonly refused: (fields: LogFields) => void,
  ) {
    this.credentials = credentialsOf(options);
  }

  /** Resolves to the secure connection, or to undefined if it was refused or closed. */
  async accept(socket: Socket, endpoint: GrpcServerOptions["endpoint"]): Promise<TLSSocket | undefined> {
    // A client may reset the connection meanwhile. That is no error of the server.
    socket.on("error", () => {});
    // Members do not wait behind clients: their connections carry the heartbeats.
    const sinceMs = endpoint === "client" ? processLoop.handshakes.noteAccepted() : undefined;
    const fresh = await this.options.refreshed();
    if (fresh !== undefined) this.credentials = credentialsOf(fresh);
    if (sinceMs === undefined) return this.secure(socket, endpoint);
    return new Promise((resolve) => {
      const begin = (closed: () => void): boolean => {
        if (hasPeerClosed(socket)) socket.destroy();
        const isOpen = !socket.destroyed;
        socket.once("close", closed);
        resolve(this.secure(socket, endpoint));
        return isOpen;
      };
      processLoop.handshakes.add({ peer: formatRemoteAddress(socket), sinceMs, begin });
    });
  }

  private async secure(
    socket: Socket,
    endpoint: GrpcServerOptions["endpoint"],
  ): Promise<TLSSocket | undefined> {
    if (socket.destroyed) return undefined;
    const { requestCert, admit } = this.options;
    const { secureContext, trusted } = this.credentials;
    // A closed socket has no address.
    const address = formatRemoteAddress(socket);
    const ALPNProtocols = ["h2", "http/1.1"];
    const settings = {
      isServer: true,
      secureContext,
      requestCert,
      rejectUnauthorized: requestCert,
      ALPNProtocols,
    };
    const secure = new TLSSocket(socket, settings);
    let certificate: X509Certificate | undefined;
    try {
      if (!(await handshake(secure, socket, endpoint))) return undefined;
      if (!requestCert) return secure;
      const refusal = opensslRefusal(secure);
      certificate =
        refusal === undefined
          ? secure.getPeerX509Certificate()
          : verifyAgain(secure, refusal, trusted, "client");
      if (certificate === undefined) throw new Error("tls: client didn't provide a certificate");
      await admit(secure, certificate);
    } catch (error) {
      this.refused(refusalFields(secure, address, certificate, error as TlsSocketError));
      secure.destroy();
      return undefined;
    }
    recordVerifiedCertificate(secure, certificate);
    return secure;
  }
}

function credentialsOf(options: SecureContextOptions): Credentials {
  const cas = [options.ca ?? []].flat();
  const trusted = cas.flatMap((pem) => readCertificates({ name: "ca", bytes: Buffer.from(pem) }));
  // Both as in `tls.Server`. Without an id, OpenSSL fails the handshake of a client that offers a session.
  const ofServer = { honorCipherOrder: true, sessionIdContext: "quorate" };
  // Without tickets Node.js resumes no session, so each connection proves its identity in a full handshake. A resumed session would lack
  // the certificates of the client's issuers, which a check for revocation needs. OpenSSL 3.0 would also decode the client's
  // certificate again for each of its two tickets, which most clients never use.
  const secureOptions = constants.SSL_OP_NO_TICKET;
  return { secureContext: trustingContext({ ...ofServer, ...options, secureOptions }, trusted), trusted };
}

/** False if the client closed the connection without sending anything, like a load balancer that checks the port. */
function handshake(
  secure: TLSSocket,
  accepted: Socket,
  endpoint: GrpcServerOptions["endpoint"],
): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const late = (): void => reject(new Error("TLS handshake timeout"));
    const turns = endpoint === "peer" ? http2Limits.peerHandshakeTurns : 1;
    const cancelTimeout = fairTimeout(http2Limits.handshakeTimeoutMs, late, true, turns);
    const failed = (error?: TlsSocketError): void => {
      cancelTimeout();
      if (error !== undefined && error.code !== "ECONNRESET") reject(error);
      else if (accepted.bytesRead === 0) resolve(false);
      else reject(new Error(closedInHandshake));
    };
    const closed = (): void => failed();
    emitTlsErrors(secure);
    // This listener stays: the connection may break while `admit` decides.
    secure.on("error", failed).once("close", closed);
    secure.once("secure", () => {
      cancelTimeout();
      secure.off("close", closed);
      resolve(true);
    });
  });
}

const closedInHandshake =
  "the client closed the connection during the TLS handshake; it may not accept the certificate of this server";

function refusalFields(
  secure: TLSSocket,
  address: string,
  certificate: X509Certificate | undefined,
  error: TlsSocketError,
): LogFields {
  const { servername } = secure as { readonly servername?: string | false };
  const names = certificate && alternativeNames(certificate);
  return {
    "remote-addr": address,
    "server-name": typeof servername === "string" ? servername : "",
    ...(names && { "ip-addresses": names.addresses, "dns-names": names.names }),
    error: tlsErrorText(error),
  };
}
