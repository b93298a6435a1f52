/**
 * Who gets a share under overload. Hosts get equal shares, so more connections gain a program nothing against other hosts. The clients of a
 * host divide its share, so a heavy one does not hold up its neighbours behind a proxy or on loopback.
 */

/** Where work comes from. A call is one. Work of the member itself has none. */
export interface Origin {
  /** "host:port", and ":0" over a unix socket. A forwarded call has the address of its client, not that of the member between. */
  readonly peer?: string;
  /** The same object for all calls of a connection. */
  readonly account?: object;
  /** Absent for a handshake and for a page of HTTP. */
  readonly way?: string;
}

export function hostOf(origin: Origin | undefined): string {
  return origin?.peer?.slice(0, origin.peer.lastIndexOf(":")) ?? "";
}

/**
 * A client is a gRPC connection. All other work of a host is one client, because there a connection says nothing about who asks: HTTP/1.1
 * needs one for each waiting request, and each handshake has its own.
 */
export function clientOf(origin: Origin | undefined, way = origin?.way): unknown {
  if (way !== "grpc") return hostOf(origin);
  return origin?.peer === ":0" ? origin.account : origin?.peer;
}
