/**
 * Detects the protocol of a connection by its first bytes: HTTP/2 with prior knowledge (RFC 9113, section 3.3),
 * HTTP/1.1 or TLS.
 */
import { METHODS } from "node:http";
import type { Socket } from "node:net";
import { clientPreface } from "../frames/protocol.js";

/** "neither": no request can begin with these bytes. */
export type DetectedProtocol = "http1" | "http2" | "tls" | "neither";

/** The first byte of a TLS connection: the type of a handshake record (RFC 8446, section 5.1). */
const tlsHandshake = 0x16;
const slash = 0x2f;

const methods: ReadonlySet<string> = new Set(METHODS);
/** No path serves it. */
const otherMethod = "PURGE";
/** The characters of a method (RFC 9110, section 5.6.2). */
const token = /^[!#$%&'*+.^_`|~\w-]+$/;
const methodBytesMax = Math.max(...METHODS.map((method) => method.length));

/**
 * Calls `decided` when the first bytes show the protocol. They are put back into the socket before. There is no time
 * limit here.
 */
export function detectProtocol(socket: Socket, decided: (protocol: DetectedProtocol) => void): void {
  let seen: Buffer = Buffer.alloc(0);
  const onReadable = (): void => {
    const bytes = socket.read() as Buffer | null;
    if (bytes === null) return;
    seen = seen.length === 0 ? bytes : Buffer.concat([seen, bytes]);
    const protocol = protocolOf(seen);
    if (protocol === undefined) return;
    socket.removeListener("readable", onReadable);
    socket.unshift(protocol === "http1" ? withKnownMethod(seen) : seen);
    decided(protocol);
  };
  socket.on("readable", onReadable);
}

/** The protocol of a connection that begins with `bytes`; undefined if more bytes are needed. */
export function protocolOf(bytes: Buffer): DetectedProtocol | undefined {
  const compared = Math.min(bytes.length, clientPreface.length);
  if (clientPreface.compare(bytes, 0, compared, 0, compared) === 0) {
    return compared === clientPreface.length ? "http2" : undefined;
  }
  if (bytes[0] === tlsHandshake) return "tls";
  const space = bytes.indexOf(0x20);
  if (space < 0) return bytes.length <= methodBytesMax ? undefined : "neither";
  const method = bytes.toString("latin1", 0, space);
  if (methods.has(method)) return "http1";
  if (!token.test(method) || method.length > methodBytesMax) return "neither";
  if (bytes.length === space + 1) return undefined;
  return bytes[space + 1] === slash ? "http1" : "neither";
}

/**
 * Node.js closes the connection after a request with a method that it does not know. Go's server takes any name, and all methods that a
 * path does not serve get the same answer there. So the first request of a connection gets the name of one of them.
 */
function withKnownMethod(bytes: Buffer): Buffer {
  const space = bytes.indexOf(0x20);
  if (methods.has(bytes.toString("latin1", 0, space))) return bytes;
  return Buffer.concat([Buffer.from(otherMethod), bytes.subarray(space)]);
}
