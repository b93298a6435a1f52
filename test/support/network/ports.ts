/**
 * Loopback ports for servers under test. A process claims them in blocks, by listening on the first port of a block until it ends. So no
 * other test is given a port while its server is down, also none of another run on this machine.
 */
import { once } from "node:events";
import { type AddressInfo, createServer, type Server } from "node:net";

/**
 * All ports are below the range for outgoing connections (from 32768 on Linux). So no outgoing connection can take a
 * port between its choice here and its use by the server.
 */
const lowestPort = 12_000;
const blockPorts = 32;
const blockCount = 625;

/** Ports of the own blocks that were not given out yet. */
const unused: number[] = [];

/** Undefined if the port is taken. */
function listen(port: number): Promise<Server | undefined> {
  const server = createServer((socket) => socket.destroy()).unref();
  return new Promise((resolve) => {
    server.once("error", () => resolve(undefined));
    server.listen({ host: "127.0.0.1", port, exclusive: true }, () => resolve(server));
  });
}

/** Programs that are no tests know nothing of the blocks. */
async function isFree(port: number): Promise<boolean> {
  const server = await listen(port);
  return server !== undefined && new Promise((resolve) => server.close(() => resolve(true)));
}

/** Returns the ports of a block that no other process has. It is random, so that late clients of an ended test rarely reach a new one. */
async function claimBlock(): Promise<number[]> {
  const start = Math.floor(Math.random() * blockCount);
  for (let step = 0; step < blockCount; step++) {
    const first = lowestPort + ((start + step) % blockCount) * blockPorts;
    if (await listen(first)) return Array.from({ length: blockPorts - 1 }, (_, at) => first + 1 + at);
  }
  throw new Error("all blocks of ports are taken");
}

/** Returns `count` free loopback ports. None is returned twice. */
export async function freePorts(count: number): Promise<number[]> {
  const chosen: number[] = [];
  while (chosen.length < count) {
    const port = unused.shift();
    if (port === undefined) unused.push(...(await claimBlock()));
    else if (await isFree(port)) chosen.push(port);
  }
  return chosen;
}

/** Returns the first of `count` free loopback ports in a row. */
export async function freePortRow(count: number): Promise<number> {
  if (count >= blockPorts) throw new Error(`a row has at most ${blockPorts - 1} ports`);
  while (true) {
    const row = (await claimBlock()).slice(0, count);
    if ((await Promise.all(row.map(isFree))).every(Boolean)) return row[0]!;
  }
}

/** Lets `server` listen on a loopback port that the system chooses. Returns the port. */
export async function listenOnLoopback(server: Server): Promise<number> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}
