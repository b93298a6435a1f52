/** The server's side of a TLS handshake. Nothing is read from a client before its certificate is verified and admitted. */

import { constants, X509Certificate } from "node:crypto";
import type { Socket } from "node:net";
import tls, { type SecureContext, type SecureContextOptions, TLSSocket } from "node:tls";
import type { LogFields } from "../../base/logger.js";
import {
  emitTlsErrors,
  hasPeerClosed,
  opensslRefusal,
  requestedServerName,
} from "../../base/runtime/tls-server.js";
import { processLoop } from "../../loop/process-loop.js";
import { readCertificates } from "../../tls/pem.js";
import { RefusedCertificate, type TlsSocketError, tlsErrorText } from "../../tls/tls-error.js";
import { fairTimeout } from "../fair-timer.js";
import { http2Limits } from "../limits.js";
import { formatRemoteAddress } from "../server/remote-address.js";
import type { GrpcServerOptions, TlsListenOptions } from "../server/server-contract.js";
import { alternativeNames } from "./certificate-name.js";
import { recordVerifiedCertificate } from "./connection-identity.js";
import { LastFlight } from "./last-flight.js";
import { verifyAgain } from "./refused-chain.js";
import { alertFor } from "./tls-alert.js";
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
    const flight = requestCert ? new LastFlight(socket) : undefined;
    const settings = {
      isServer: true,
      server: flight?.server,
      secureContext,
      requestCert,
      rejectUnauthorized: requestCert,
      ALPNProtocols,
    };
    const secure = new TLSSocket(socket, settings);
    let certificate: X509Certificate | undefined;
    try {
      if (!(await handshake(secure, socket, endpoint, flight))) return undefined;
      if (flight === undefined) return secure;
      const refusal = opensslRefusal(secure);
      certificate =
        refusal === undefined
          ? secure.getPeerX509Certificate()
          : verifyAgain(secure, refusal, trusted, "client");
      if (certificate === undefined)
        throw new RefusedCertificate("MISSING", "tls: client didn't provide a certificate");
      await admit(secure, certificate);
    } catch (error) {
      this.refused(refusalFields(secure, address, certificate, error as TlsSocketError));
      if (flight === undefined) secure.destroy();
      else flight.replace(secure, alertFor(error as TlsSocketError));
      return undefined;
    }
    await flight.send();
    recordVerifiedCertificate(secure, certificate);
    return secure;
  }
}

/**
 * As in Go, TLS 1.3 prefers AES-128. The suite with AES-256 hashes the handshake with SHA-384, for which few processors have instructions.
 * Only the order changes, because `--tls-cipher-list` of Node.js may have left a suite out.
 */
function defaultCiphers(): string {
  const rank = (suite: string): number => (suite === "TLS_AES_128_GCM_SHA256" ? 0 : 1);
  return tls.DEFAULT_CIPHERS.split(":")
    .sort((a, b) => rank(a) - rank(b))
    .join(":");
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
  return {
    secureContext: trustingContext(
      { ...ofServer, ciphers: defaultCiphers(), ...options, secureOptions },
      trusted,
    ),
    trusted,
  };
}

/**
 * Waits for the end of the handshake, or with `flight`, for the end of the client's part. False if the client closed the connection
 * without sending anything, like a load balancer that checks the port.
 */
function handshake(
  secure: TLSSocket,
  accepted: Socket,
  endpoint: GrpcServerOptions["endpoint"],
  flight: LastFlight | undefined,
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
    const finished = (): void => {
      cancelTimeout();
      secure.off("close", closed);
      resolve(true);
    };
    if (flight === undefined) secure.once("secure", finished);
    else flight.watch(secure, finished);
  });
}

const closedInHandshake =
  "the client closed the connection during the TLS handshake; it may not accept the certificate of this server";

/** `verified`: the client's certificate, if a trusted CA has signed it. */
function refusalFields(
  secure: TLSSocket,
  address: string,
  verified: X509Certificate | undefined,
  error: TlsSocketError,
): LogFields {
  const names = verified && alternativeNames(verified);
  const shown = verified ?? shownCertificate(secure);
  return {
    "remote-addr": address,
    "server-name": requestedServerName(secure),
    ...(names && { "ip-addresses": names.addresses, "dns-names": names.names }),
    ...(shown && certificateFields(shown)),
    error: tlsErrorText(error),
  };
}

/** The unverified certificate, only for the log: anybody may have made it. */
function shownCertificate(secure: TLSSocket): X509Certificate | undefined {
  try {
    return new X509Certificate(secure.getPeerCertificate().raw);
  } catch {
    // The client has shown none, or the connection is closed.
    return undefined;
  }
}

function certificateFields({
  subject,
  issuer,
  serialNumber,
  validFrom,
  validTo,
}: X509Certificate): LogFields {
  // Node.js gives undefined for an empty name, against its types.
  const line = (text = ""): string => text.slice(0, http2Limits.loggedNameLengthMax).replaceAll("\n", ", ");
  return {
    "cert-subject": line(subject),
    "cert-issuer": line(issuer),
    "cert-serial": line(serialNumber).toLowerCase(),
    "cert-not-before": new Date(validFrom).toJSON(),
    "cert-not-after": new Date(validTo).toJSON(),
  };
}
