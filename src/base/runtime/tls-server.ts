/**
 * Gain: a server can ask a second verifier about a client's certificate. `tls.Server` cannot: it either closes the connection by
 * itself, or does not send the alert "certificate required" to a client without a certificate. It also ignores
 * `allowPartialTrustChain`, and in some releases it discards the client's intermediate certificates. So our server makes each
 * `TLSSocket` with the public constructor.
 *
 * Undocumented: the five things below, most of which `tls.Server` would otherwise do. They concern one socket, and replace nothing.
 */
import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";

interface SocketInternals {
  readonly _parent?: Socket;
  readonly _handle?: {
    verifyError?(): { readonly code?: string } | null | undefined;
    getServername?(): string | false;
  };
  readonly _readableState?: { readonly ended?: boolean };
  _releaseControl?(): void;
}

/** OpenSSL's code for refusing the client's chain; undefined if it accepts it. Without its verdict, the second verifier decides. */
export function opensslRefusal(secure: TLSSocket): string | undefined {
  const handle = (secure as unknown as SocketInternals)._handle;
  if (handle?.verifyError === undefined) return "UNKNOWN";
  const error = handle.verifyError();
  return error ? (error.code ?? "UNKNOWN") : undefined;
}

/** The host name that the client has asked for, or "". The property `servername` is set only when the handshake has ended. */
export function requestedServerName(secure: TLSSocket): string {
  return (secure as unknown as SocketInternals)._handle?.getServername?.() || "";
}

/** Makes the socket emit "error" for TLS errors after the handshake too. */
export function emitTlsErrors(secure: TLSSocket): void {
  (secure as unknown as SocketInternals)._releaseControl?.();
}

/** True if the other side has closed the connection. The event "end" would come only after its bytes are read. */
export function hasPeerClosed(socket: Socket): boolean {
  return (socket as unknown as SocketInternals)._readableState?.ended === true;
}

/** The connection below an accepted TLS connection. */
export function acceptedSocket(secure: TLSSocket): Socket | undefined {
  return (secure as unknown as SocketInternals)._parent;
}
