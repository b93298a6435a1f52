/** The way to a connection that can take calls: TCP, TLS, and the SETTINGS with which the server begins. */
import { connect as connectNet, type Socket } from "node:net";
import { eitherSignal } from "../../base/async/on-abort.js";
import { whenConnected } from "../../base/dial.js";
import { sharedReads } from "../../base/runtime/shared-reads.js";
import { closedAfterHandshake, type TlsSocketError, tlsErrorText } from "../../tls/tls-error.js";
import { fairTimeout } from "../fair-timer.js";
import { frameHeaderBytes } from "../frames/protocol.js";
import { RpcStatus, StatusCode } from "../rpc.js";
import type { SocketAddress } from "../server/server-contract.js";
import { type ClientTls, secureSocket } from "../tls/client-tls.js";

/** The server took the TCP connection, and then something failed before it could take calls. */
export class HandshakeError extends RpcStatus {
  constructor(
    message: string,
    /** "silent": the server ended the connection without a word of HTTP/2. "after-tls": the same, after a TLS handshake. */
    readonly stage: "tls" | "after-tls" | "silent" | "http2",
    /** The error of the TLS socket. */
    readonly tlsError?: TlsSocketError,
  ) {
    super(StatusCode.Unavailable, message);
  }
}

interface SocketOptions {
  readonly tls: ClientTls | undefined;
  readonly sourceFor?: (address: string) => Promise<string | undefined>;
  readonly holdsProcess?: boolean;
  readonly redialMs?: number;
  readonly onReached?: () => void;
}

/** Opens TCP, or the unix socket, and TLS. Errors: those of the socket, HandshakeError. */
export async function openSocket(
  to: SocketAddress,
  { tls, sourceFor, holdsProcess, redialMs, onReached }: SocketOptions,
  { address, signal }: { readonly address: string; readonly signal: AbortSignal },
): Promise<Socket> {
  const localAddress = sourceFor && (await sourceFor(address));
  const target = "path" in to ? to : { host: address, port: to.port, localAddress };
  const open = (until: AbortSignal): Promise<Socket> => {
    // TLS reads by itself.
    const reads = tls === undefined ? { onread: sharedReads(() => socket) } : {};
    const socket: Socket = connectNet({ ...target, ...reads });
    if (holdsProcess === false) socket.unref();
    return whenConnected(socket, until);
  };
  const socket = await (redialMs === undefined ? open(signal) : firstAnswer(open, redialMs, signal));
  onReached?.();
  if (tls === undefined) return socket;
  // Without the name, the certificate of a host that is an IP address would be checked for "localhost".
  const host = "path" in to ? {} : { host: to.host };
  const secure = await secureSocket(socket, { ...host, ...tls, ALPNProtocols: ["h2"] }, signal).catch(
    (error: TlsSocketError) => {
      throw signal.aborted ? error : new HandshakeError(tlsErrorText(error), "tls", error);
    },
  );
  if (secure.alpnProtocol === "h2") return secure;
  secure.destroy();
  throw new HandshakeError("the server does not speak HTTP/2", "http2");
}

/**
 * Opens more sockets, at doubling intervals, until one of them connects or the first one fails.
 *
 * A load balancer, such as a Service of Kubernetes, chooses a backend for each source port. If that backend is gone, the kernel's
 * retransmissions go there too, and only a new socket can reach another. The earlier sockets stay, because the link may just be slow.
 * A later one may fail only because it is one too many, for a firewall or for the limit of open files.
 */
function firstAnswer(
  open: (signal: AbortSignal) => Promise<Socket>,
  redialMs: number,
  signal: AbortSignal,
): Promise<Socket> {
  const over = new AbortController();
  const either = eitherSignal(over.signal, signal);
  let cancelRedial = (): void => {};
  return new Promise<Socket>((resolve, reject) => {
    const attempt = (waitMs: number, onFailure: (error: Error) => void): void => {
      open(either).then(resolve, onFailure);
      cancelRedial = fairTimeout(waitMs, () => attempt(2 * waitMs, () => {}), false);
    };
    attempt(redialMs, reject);
  }).finally(() => {
    cancelRedial();
    over.abort();
  });
}

/** Says why the connection ended before the server's SETTINGS. `tlsError` is that of the socket, if it had one. */
export function settingsMissing(
  socket: Socket,
  reason: string,
  tlsError: TlsSocketError | undefined,
): HandshakeError {
  // With TLS 1.3, a server checks the client's certificate after the client has finished the handshake.
  if (tlsError?.code?.startsWith("ERR_SSL_") === true)
    return new HandshakeError(tlsErrorText(tlsError), "tls", tlsError);
  // A TLS server answers plain bytes with an alert, which is shorter than a frame.
  if (socket.bytesRead >= frameHeaderBytes)
    return new HandshakeError(`the server does not speak HTTP/2: ${reason}`, "http2");
  const isSecure = "alpnProtocol" in socket;
  return isSecure
    ? new HandshakeError(closedAfterHandshake, "after-tls")
    : new HandshakeError("the connection was lost", "silent");
}
