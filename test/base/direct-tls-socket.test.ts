/** If this fails, a paused TLS connection keeps delivering, or its bytes arrive out of order. */
import { Socket } from "node:net";
import { expect, test } from "vitest";
import { DirectTlsSocket } from "../../src/base/runtime/shared-reads.js";

test("a TLS socket holds bytes while it is paused, and lets no later ones pass them", async () => {
  const socket = new DirectTlsSocket(new Socket(), { isServer: true });
  let received = "";
  socket.on("data", (chunk: Buffer) => {
    received += chunk.toString();
  });
  socket.push(Buffer.from("a"));
  socket.pause();
  socket.push(Buffer.from("b"));
  const whilePaused = received;
  socket.resume();
  socket.push(Buffer.from("c"));
  await expect.poll(() => received.length).toBe(3);
  socket.destroy();
  expect([whilePaused, received]).toEqual(["a", "abc"]);
});
