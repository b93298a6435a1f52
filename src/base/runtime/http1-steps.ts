/**
 * Gain: an HTTP/1.1 connection can be stopped between two requests, and inside a head. Node.js parses a whole read at once: 64 KiB of
 * pipelined requests become 5 MB of objects, on each connection. And it does not report a head before its end.
 *
 * Undocumented: `http.Server` adds one listener for "data" to a socket, which parses. It reads past the stream until someone else
 * adds one. While it has set `_paused`, it must get no data, and it resumes the socket afterwards. Unless
 * `httpAllowHalfOpen` is set, it ends a socket as soon as the client has, also if requests have not been answered.
 */
import type { Server } from "node:http";
import type { Socket } from "node:net";

const lineFeed = 0x0a;
const carriageReturn = 0x0d;
/** A shorter step is not worth its cost. It has at most 15 requests. */
const stepBytesMin = 256;

/**
 * Call it after the server has got the socket. `mayParse` is asked before each step. If it returns false, the socket is paused, and it is
 * asked again when the socket has been resumed.
 */
export function parseInSteps(socket: Socket, mayParse: (bytes: number) => boolean): void {
  const parse = socket.listeners("data").at(-1) as (bytes: Buffer) => void;
  const step = (bytes: Buffer): void => {
    const end = stepEnd(bytes);
    if ((socket as { _paused?: boolean })._paused === true || !mayParse(end)) {
      socket.pause().unshift(bytes);
      return;
    }
    if (end < bytes.length) {
      // A flowing socket would hand the rest back at once.
      socket.pause().unshift(bytes.subarray(end));
      socket.resume();
    }
    parse(bytes.subarray(0, end));
  };
  // As with `once`, removing `listener` removes this one. The server does so at an upgrade.
  socket.off("data", parse).on("data", Object.assign(step, { listener: parse }));
}

/** A socket with `allowHalfOpen` then ends after the last answer. The others end with their client's side. */
export function respectHalfOpen(server: Server): void {
  Object.assign(server, { httpAllowHalfOpen: true });
}

/** A step ends after an empty line, as each head does. */
function stepEnd(bytes: Buffer): number {
  for (let at = bytes.indexOf(lineFeed, stepBytesMin); at >= 0; at = bytes.indexOf(lineFeed, at + 1)) {
    if (bytes[bytes[at - 1] === carriageReturn ? at - 2 : at - 1] === lineFeed) return at + 1;
  }
  return bytes.length;
}
