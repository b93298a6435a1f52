/** Clients that were sent to another server. If this fails, they come back at once, or never. */
import { connect, createServer, type Socket } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { HeldBackAddresses } from "../../src/http2/server/held-back.js";
import { listenOnLoopback } from "../support/network/ports.js";

test("a new connection waits while its address is held back, and later ones do not", async () => {
  const heldBack = new HeldBackAddresses();
  const accepted: Socket[] = [];
  const opened: Socket[] = [];
  const server = createServer((socket) => {
    accepted.push(socket);
    heldBack.pass(socket, () => opened.push(socket));
  });
  const port = await listenOnLoopback(server);
  const dial = (): void => {
    const socket = connect(port, "127.0.0.1");
    onTestFinished(() => void socket.destroy());
  };
  onTestFinished(() => void server.close());
  heldBack.add("127.0.0.1", 300);
  dial();
  await expect.poll(() => accepted.length).toBe(1);
  expect(opened).toEqual([]);
  await expect.poll(() => opened.length).toBe(1);
  dial();
  await expect.poll(() => accepted.length).toBe(2);
  expect(opened.length).toBe(2);
});
