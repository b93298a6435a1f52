/**
 * The client's side of a TLS handshake. It uses only public APIs of Node.js and changes nothing global, because the client library runs
 * in its user's process. The caller gets the socket after the server is verified, so nothing is sent before that.
 */
import type { X509Certificate } from "node:crypto";
import { type ClientRequest, type RequestOptions, request as requestHttp } from "node:http";
import { connect as connectNet, type Socket } from "node:net";
import { type ConnectionOptions, connect, type SecureContext, type TLSSocket } from "node:tls";
import { whenConnected } from "../../base/dial.js";
import { ipVersion } from "../../base/ip-version.js";
import { wrongHostError } from "../../tls/tls-error.js";
import type { SocketAddress } from "../server/server-contract.js";
import { alternativeNames, isValidForHost } from "./certificate-name.js";
import { verifyAgain } from "./refused-chain.js";

export interface ClientTls
  extends Pick<
    ConnectionOptions,
    "secureContext" | "ca" | "cert" | "key" | "host" | "servername" | "rejectUnauthorized"
  > {
  /** Replaces the verification of Node.js. Throws an Error if the server is refused. */
  readonly verify?: (socket: TLSSocket) => void;
}

export interface ServerTrust {
  readonly context: SecureContext;
  /** The CAs that `context` was made with. Undefined: every server is accepted. */
  readonly trusted: readonly X509Certificate[] | undefined;
  /** Gets a sentence about a certificate that is accepted here, but that etcd would refuse. */
  readonly warn: (text: string) => void;
  /**
   * A further check of a certificate that is trusted and valid for the host. Throws an Error to refuse it. The rest of the chain that
   * the server has sent is its `issuerCertificate`.
   */
  readonly admit?: (certificate: X509Certificate, socket: TLSSocket) => void;
}

/** Wraps `ServerTrust.warn`, so that there is one warning for each host, not for each connection. */
export function oncePerText(warn: (text: string) => void): (text: string) => void {
  const said = new Set<string>();
  return (text) => {
    if (!said.has(text)) warn(text);
    said.add(text);
  };
}

/** The settings for a connection to a server whose certificate must be valid for `host`. */
export function clientTls({ context, trusted, warn, admit }: ServerTrust, host: string): ClientTls {
  // Server name indication must not have an IP address (RFC 6066, section 3). The certificate is still checked for it.
  const common = { secureContext: context, host, ...(ipVersion(host) === 0 && { servername: host }) };
  if (trusted === undefined) return { ...common, rejectUnauthorized: false };
  const verify = (socket: TLSSocket): void => {
    const certificate = socket.authorized
      ? socket.getPeerX509Certificate()!
      : verifyAgain(socket, String(socket.authorizationError), trusted, "server");
    if (!isValidForHost(certificate, host, "etcd")) {
      if (!isValidForHost(certificate, host, "node"))
        throw wrongHostError(alternativeNames(certificate), host);
      warn(
        `etcd would refuse the certificate of ${host}: the host matches only its common name or a partial wildcard. Add the host to its subjectAltName`,
      );
    }
    admit?.(certificate, socket);
  };
  return { ...common, rejectUnauthorized: true, verify };
}

/** Makes the handshake on `socket`. If that fails or `signal` is aborted, the socket is destroyed. Errors: TlsSocketError. */
export async function secureSocket(
  socket: Socket,
  { verify, ...options }: ClientTls & Pick<ConnectionOptions, "ALPNProtocols">,
  signal: AbortSignal,
): Promise<TLSSocket> {
  const unchecked = verify && { rejectUnauthorized: false, checkServerIdentity: () => undefined };
  try {
    const secure = connect({ ...options, ...unchecked, socket });
    await whenConnected(secure, signal, "secureConnect");
    verify?.(secure);
    return secure;
  } catch (error) {
    socket.destroy();
    throw error;
  }
}

/** An HTTP/1.1 request on a connection of its own. `timeout` limits connecting, and then each silence (ms). */
export function singleRequest(
  to: SocketAddress,
  tls: ClientTls | undefined,
  options: RequestOptions & { readonly timeout: number },
): ClientRequest {
  const open = async (): Promise<Socket> => {
    const signal = AbortSignal.timeout(options.timeout);
    const socket = await whenConnected(connectNet(to), signal);
    return tls === undefined ? socket : secureSocket(socket, tls, signal);
  };
  const request = requestHttp({
    ...("path" in to ? {} : to),
    ...options,
    createConnection(_options, connected) {
      open().then(
        (socket) => connected(null, socket),
        (error: Error) => connected(error, undefined as never),
      );
      return undefined;
    },
  });
  return request.setTimeout(options.timeout, () => request.destroy(new Error("no answer")));
}
