/** If these fail, a member whose name has a slow address and a dead one can not be reached, and a cluster stays without a leader. */
import "../support/vitest/own-modules.js";
import { type AddressInfo, createServer, type Server, Socket } from "node:net";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { dial, whenConnected } from "../../src/base/dial.js";

const [good, dead] = ["127.0.0.1", "192.0.2.1"];
const addresses = vi.hoisted(() => ({ found: [] as string[] }));
vi.mock("node:dns/promises", async (original) => ({
  ...(await original<object>()),
  lookup: async () => addresses.found.map((address) => ({ address, family: 4 })),
}));

let server: Server;
let opened: Socket[];
beforeEach(async () => {
  opened = [];
  server = createServer();
  await new Promise<void>((resolve) => server.listen({ host: good, port: 0 }, resolve));
});
afterEach(() => new Promise((resolve) => server.close(resolve)));

/** The good address answers later than its head start. Nothing is sent to the dead one, which looks the same. */
function open(host: string, signal: AbortSignal): Promise<Socket> {
  const socket = new Socket();
  opened.push(socket);
  const { port } = server.address() as AddressInfo;
  if (host === good) setTimeout(() => socket.connect({ host, port }), 400);
  return whenConnected(socket, signal);
}

test.each([
  [good, dead],
  [dead, good],
])("of the addresses %s and %s, the one that answers is used, however slow it is", async (...found) => {
  addresses.found = found;
  const socket = await dial("name", { open });
  expect(socket.remoteAddress).toBe(good);
  expect(opened.filter((other) => !other.destroyed)).toEqual([socket]);
  socket.destroy();
});

test("the reason of each address is in the error", async () => {
  addresses.found = ["a", "b"];
  const refuse = (host: string): Promise<never> => Promise.reject(new Error(`${host} refuses`));
  await expect(dial("name", { open: refuse })).rejects.toThrow("a refuses; b refuses");
});

test("who gives up hears why, and nothing stays open", async () => {
  addresses.found = [dead];
  const late = new AbortController();
  const dialing = dial("name", { open, signal: late.signal });
  await expect.poll(() => opened).toHaveLength(1);
  late.abort(new Error("too late"));
  await expect(dialing).rejects.toThrow("too late");
  expect(opened[0]!.destroyed).toBe(true);
});
