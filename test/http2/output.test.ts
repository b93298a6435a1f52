/** If these fail, each small response over TLS allocates 16 KiB, or a response is overwritten before it is sent. */
import type { Socket } from "node:net";
import { expect, test } from "vitest";
import { Output } from "../../src/http2/frames/output.js";
import { testMemory } from "../support/fakes/test-memory.js";

/** Keeps what is written by reference, and reports it as sent only when a test says so, as TLS does. */
class SecureSocket {
  readonly encrypted = true;
  readonly writes: { readonly piece: Uint8Array; readonly sent: ((error?: Error) => void) | undefined }[] =
    [];
  readonly writableLength = 1;

  write(piece: Uint8Array, sent?: (error?: Error) => void): void {
    this.writes.push({ piece, sent });
  }
}

function sender(): (byte: number) => SecureSocket["writes"][number] {
  const socket = new SecureSocket();
  const output = new Output(socket as unknown as Socket, testMemory.pool);
  return (byte) => {
    output.part(Uint8Array.of(byte));
    output.flush();
    return socket.writes.at(-1)!;
  };
}

test("the buffer of a write over TLS is used again when it was sent, and not before", () => {
  const send = sender();
  const [first, second] = [send(1), send(2)];
  expect([...first.piece, ...second.piece]).toEqual([1, 2]);
  first.sent?.();
  expect(send(3).piece.buffer).toBe(first.piece.buffer);
});

test("the buffer of a write that failed is not used again", () => {
  const send = sender();
  const failed = send(1);
  failed.sent?.(new Error("reset"));
  expect(send(2).piece.buffer).not.toBe(failed.piece.buffer);
});
