/** The server's end of a connection without a network, so that a run takes microseconds and can be repeated. */
import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import { setImmediate as nextTurn } from "node:timers/promises";

/** Discards what the server writes. */
export function memorySocket(): Socket {
  const stream = new Duplex({ read() {}, write: (_bytes, _encoding, done) => done() });
  return Object.assign(stream, { setNoDelay() {}, setTimeout() {} }) as unknown as Socket;
}

/** Lets the server read the chunks and answer, then closes the connection. */
export async function play(socket: Socket, chunks: readonly Buffer[]): Promise<void> {
  for (const chunk of chunks) socket.push(chunk);
  await nextTurn();
  await nextTurn();
  socket.destroy();
  await nextTurn();
}
