/** Answers messages over UDP and TCP at one address. */
import { createSocket, type Socket as UdpSocket } from "node:dgram";
import { once } from "node:events";
import { createServer, isIPv6, type Socket } from "node:net";
import { hostAddresses } from "../../base/host-addresses.js";
import { setInterval } from "../../base/timers.js";
import { dnsLimits } from "./limits.js";

/** Returns the answer to a message, or undefined if it gets none. Never throws. */
export type Answerer = (message: Buffer, options: { readonly overTcp: boolean }) => Buffer | undefined;

interface ListenAddress {
  /** An IP address. */
  readonly host: string;
  readonly port: number;
}

/** Time without a query after which a TCP connection ends, as in CoreDNS. */
const idleMs = 10_000;
/** The size of the length field before each message over TCP (RFC 1035 section 4.2.2). */
const lengthBytes = 2;

/** Rejects with the socket's error if the address cannot be used. Returns a function that closes both sockets. */
export async function listen(address: ListenAddress, answer: Answerer): Promise<() => void> {
  const server = createServer((socket) => serve(socket, answer));
  server.maxConnections = dnsLimits.connectionsMax;
  server.listen(address);
  await once(server, "listening");
  server.on("error", ignoreFailure);
  const sockets = new UdpSockets(address.port, answer);
  try {
    await sockets.open(address.host);
  } catch (error) {
    server.close();
    throw error;
  }
  const stopLooking = isWildcard(address.host) ? sockets.followAddresses() : ignoreFailure;
  return () => {
    stopLooking();
    server.close();
    sockets.close();
  };
}

function ignoreFailure(): void {}

const isWildcard = (host: string): boolean => host === "0.0.0.0" || host === "::";

/** Time between two looks at the addresses of this machine. */
const lookMs = 5_000;

/**
 * One socket for each address. A socket for all of them would answer from the address that the route to the client has, and clients
 * drop an answer that comes from another address than they asked. The system gives a message to the socket of its address. The one for
 * all addresses gets only what comes to an address that is new.
 */
class UdpSockets {
  private readonly sockets = new Map<string, UdpSocket>();

  constructor(
    private readonly port: number,
    private readonly answer: Answerer,
  ) {}

  async open(host: string): Promise<void> {
    const family = isIPv6(host) ? 6 : 4;
    const socket = createSocket({
      type: `udp${family}`,
      reuseAddr: true,
      // By default each answer would wait until the address of its client was looked up.
      lookup: (address, _options, found) => found(null, address, family),
    });
    socket.on("message", (message, client) => {
      if (socket.getSendQueueSize() > dnsLimits.answersWaitingBytesMax) return;
      const reply = this.answer(message, { overTcp: false });
      if (reply !== undefined) socket.send(reply, client.port, client.address, ignoreFailure);
    });
    // Nothing has to be looked up, so the event comes during the call.
    const listening = once(socket, "listening");
    socket.bind({ address: host, port: this.port });
    await listening;
    // A client that is gone can make the system report an error for its answer. The socket continues.
    socket.on("error", ignoreFailure);
    this.sockets.set(host, socket);
  }

  /** Opens and closes sockets as this machine gets and loses addresses. Returns a function that ends this. */
  followAddresses(): () => void {
    const [all = ""] = this.sockets.keys();
    const look = (): void => {
      const present = localAddresses(isIPv6(all));
      for (const host of [...this.sockets.keys()])
        if (host !== all && !present.has(host)) this.closeOne(host);
      // An address that is not usable yet is tried again at the next look.
      for (const host of present) if (!this.sockets.has(host)) this.open(host).catch(ignoreFailure);
    };
    look();
    const timer = setInterval(look, lookMs);
    return () => clearInterval(timer);
  }

  close(): void {
    for (const host of [...this.sockets.keys()]) this.closeOne(host);
  }

  private closeOne(host: string): void {
    this.sockets.get(host)?.close();
    this.sockets.delete(host);
  }
}

/** The addresses of this machine; with `withIPv6`, of both versions. An address that is valid on one link only needs its name. */
function localAddresses(withIPv6: boolean): ReadonlySet<string> {
  const addresses = Object.entries(hostAddresses()).flatMap(([link, all = []]) =>
    all
      .filter(({ family }) => withIPv6 || family === "IPv4")
      .map(({ address, scopeid }) => (scopeid ? `${address}%${link}` : address)),
  );
  return new Set(addresses);
}

/** Answers the queries of one connection in their order. The client may send several without waiting. */
function serve(socket: Socket, answer: Answerer): void {
  let waiting: Buffer = Buffer.alloc(0);
  const answerAll = (): void => {
    while (waiting.length >= lengthBytes) {
      const end = lengthBytes + waiting.readUInt16BE(0);
      if (end > waiting.length) break;
      const reply = answer(waiting.subarray(lengthBytes, end), { overTcp: true });
      waiting = waiting.subarray(end);
      if (reply === undefined || send(socket, reply)) continue;
      // The client does not read its answers. The queries wait until it does.
      socket.pause();
      return;
    }
    socket.resume();
  };
  socket.setTimeout(idleMs, () => socket.destroy());
  socket.on("error", () => socket.destroy());
  socket.on("drain", answerAll);
  socket.on("data", (received: Buffer) => {
    waiting = waiting.length === 0 ? received : Buffer.concat([waiting, received]);
    answerAll();
  });
}

function send(socket: Socket, reply: Buffer): boolean {
  const length = Buffer.alloc(lengthBytes);
  length.writeUInt16BE(reply.length);
  return socket.write(Buffer.concat([length, reply]));
}
