/** The open connections of a member's clients, on all its ports: for `quorate clients`. */

import { randomInt } from "node:crypto";
import type { Socket } from "node:net";
import { type ConnectionIdentity, connectionIdentity } from "../tls/connection-identity.js";
import { formatRemoteAddress } from "./remote-address.js";

export interface ClientConnection {
  /** It is not reused, also not by the next process of this member. */
  readonly number: number;
  /** "host:port" */
  readonly peer: string;
  readonly identity: ConnectionIdentity;
  /** When it was accepted (performance.now). */
  readonly openedMs: number;
  /** Its calls, other requests of HTTP, and keep-alives so far. */
  calls: number;
  /** "http": neither gRPC nor the JSON API, such as a probe. */
  protocol: "grpc" | "json" | "websocket" | "http";
  /** The user of its last call that had one. */
  user: string | undefined;
  /** Ends it now, with all its calls. */
  close(): void;
}

const bySocket = new WeakMap<object, ClientConnection>();

/** Undefined if the socket is not a client's. For an HTTP request, pass its `socket`. */
export function clientConnectionOf(socket: object): ClientConnection | undefined {
  return bySocket.get(socket);
}

export class ClientConnections {
  private readonly open = new Map<number, ClientConnection>();
  /** Each process begins at a random one of 2⁴⁷ numbers. */
  private lastNumber = randomInt(2 ** 47);

  /** Lists a connection until its socket closes. */
  add(socket: Socket, protocol: ClientConnection["protocol"], close: () => void): void {
    if (socket.destroyed) return;
    const connection: ClientConnection = {
      number: ++this.lastNumber,
      peer: formatRemoteAddress(socket),
      identity: connectionIdentity(socket),
      openedMs: performance.now(),
      calls: 0,
      protocol,
      user: undefined,
      close,
    };
    bySocket.set(socket, connection);
    this.open.set(connection.number, connection);
    // A WebSocket over TLS has ten listeners already, and Node.js would warn of a leak.
    socket.setMaxListeners(socket.getMaxListeners() + 1);
    socket.once("close", () => this.open.delete(connection.number));
  }

  find(number: number): ClientConnection | undefined {
    return this.open.get(number);
  }

  /** The oldest first. */
  list(): readonly ClientConnection[] {
    return [...this.open.values()];
  }
}
