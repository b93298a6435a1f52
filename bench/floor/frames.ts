/** Just enough of HTTP/2 (RFC 9113) and gRPC for the floor. Its members use the same frames with each other. */
import type { Socket } from "node:net";

const headBytes = 9;
const prefaceBytes = 24;
const Type = { Data: 0, Headers: 1, Settings: 4, Ping: 6, WindowUpdate: 8 } as const;
const Flag = { EndStream: 1, Ack: 1, EndHeaders: 4 } as const;
const empty = Buffer.alloc(0);

export function frame(type: number, flags: number, stream: number, payload: Buffer = empty): Buffer {
  const bytes = Buffer.allocUnsafe(headBytes + payload.length);
  bytes.writeUInt32BE(payload.length * 256 + type, 0);
  bytes[4] = flags;
  bytes.writeUInt32BE(stream, 5);
  bytes.set(payload, headBytes);
  return bytes;
}

/** Calls `receive` with each frame that follows the first `skipBytes`. */
export function readFrames(
  socket: Socket,
  skipBytes: number,
  receive: (type: number, flags: number, stream: number, payload: Buffer) => void,
): void {
  let unread: Buffer = empty;
  let at = skipBytes;
  socket.on("data", (chunk: Buffer) => {
    unread = unread === empty ? chunk : Buffer.concat([unread, chunk]);
    while (at + headBytes <= unread.length) {
      const end = at + headBytes + unread.readUIntBE(at, 3);
      if (end > unread.length) break;
      receive(
        unread[at + 3]!,
        unread[at + 4]!,
        unread.readUInt32BE(at + 5),
        unread.subarray(at + headBytes, end),
      );
      at = end;
    }
    const used = Math.min(at, unread.length);
    unread = used === unread.length ? empty : unread.subarray(used);
    at -= used;
  });
}

/** A header field as a literal without indexing (RFC 7541, 6.2.2). */
function field(name: string, value: string): Buffer {
  return Buffer.from([0, name.length, ...Buffer.from(name), value.length, ...Buffer.from(value)]);
}

const headers = Buffer.concat([field(":status", "200"), field("content-type", "application/grpc")]);
const trailers = field("grpc-status", "0");
/** The prefix of a gRPC message, and a PutResponse with revision 1. */
const putResponse = Buffer.from([0, 0, 0, 0, 4, 0x0a, 2, 0x18, 1]);
/** A gigabyte, which is all that a connection may ever send. */
const windowIncrement = Buffer.from([0x40, 0, 0, 0]);

/** Calls `put` with the message of each call, which must fit one frame. */
export function serveCalls(socket: Socket, put: (request: Buffer, answer: () => void) => void): void {
  socket.write(Buffer.concat([frame(Type.Settings, 0, 0), frame(Type.WindowUpdate, 0, 0, windowIncrement)]));
  readFrames(socket, prefaceBytes, (type, flags, stream, payload) => {
    if (type === Type.Settings && flags !== Flag.Ack) socket.write(frame(type, Flag.Ack, 0));
    if (type === Type.Ping && flags !== Flag.Ack) socket.write(frame(type, Flag.Ack, 0, payload));
    if (type !== Type.Data || payload.length === 0) return;
    put(payload, () => {
      const answer = [
        frame(Type.Headers, Flag.EndHeaders, stream, headers),
        frame(Type.Data, 0, stream, putResponse),
        frame(Type.Headers, Flag.EndHeaders | Flag.EndStream, stream, trailers),
      ];
      socket.write(Buffer.concat(answer));
    });
  });
}
