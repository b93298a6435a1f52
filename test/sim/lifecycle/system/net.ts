/** `node:net`: TCP between simulated processes. Bytes arrive in order, after a delay, and without flow control. */
import { EventEmitter } from "node:events";
import { BlockList, isIP, isIPv4, isIPv6, SocketAddress } from "node:net";
import { Duplex } from "node:stream";
import type { Process } from "./process.js";
import { systemError } from "./volume.js";

interface Address {
  readonly host: string;
  readonly port: number;
}

type Route = (deliver: () => void) => void;

export const peerPort = 2380;

/** Hosts that reach each other. Another namespace can have the same addresses. */
export class Namespace {
  readonly listeners = new Map<string, Listener>();
  /** By address: how long it takes to connect to this host, as with slow DNS. */
  readonly connectDelaysUs = new Map<string, number>();
  /** DNS: the addresses of each name. */
  readonly names = new Map<string, readonly string[]>();
  /** The hosts on one side of a partition, and the packets that wait for its end. */
  private partition: { readonly side: readonly string[]; readonly held: (() => void)[] } | undefined;

  cutOff(side: readonly string[]): void {
    this.heal();
    this.partition = { side, held: [] };
  }

  heal(): void {
    for (const deliver of this.partition?.held ?? []) deliver();
    this.partition = undefined;
  }

  /** A partition spares clients, so that the checks see both sides. */
  route(from: string, to: string, port: number): Route {
    return (deliver) => {
      const { side = [], held = [] } = this.partition ?? {};
      if (port === peerPort && side.includes(from) !== side.includes(to)) held.push(deliver);
      else deliver();
    };
  }
}

export function dnsModule({ names }: Namespace, process: Process) {
  const lookup = async (name: string) => {
    const addresses = isIP(name) ? [name] : await process.inPool(() => names.get(name) ?? []);
    if (addresses.length === 0) throw systemError("ENOTFOUND", "getaddrinfo", name);
    return addresses.map((address) => ({ address, family: 4 }));
  };
  return { lookup };
}

export function netModule(namespace: Namespace, ownAddress: string, process: Process) {
  const connect = ({ host, port }: Address): Socket => {
    const delayUs = process.deps.dice.between(100, 1_000);
    const socket = new Socket(process, host, delayUs);
    process.after(delayUs + (namespace.connectDelaysUs.get(host) ?? 0), () => {
      const listener = namespace.listeners.get(`${host}:${port}`);
      if (listener === undefined) socket.destroy(systemError("ECONNREFUSED", "connect", `${host}:${port}`));
      if (listener === undefined || socket.destroyed) return;
      socket.other = new Socket(listener.process, ownAddress, delayUs);
      socket.other.other = socket;
      socket.route = namespace.route(ownAddress, listener.hostAddress, port);
      socket.other.route = socket.route;
      listener.accept(socket.other);
      socket.emit("connect");
    });
    return socket;
  };
  const createServer = (_options: object, accept: Listener["accept"]) =>
    new Listener(namespace, ownAddress, process, accept);
  return { BlockList, SocketAddress, isIP, isIPv4, isIPv6, connect, createServer };
}

class Listener extends EventEmitter {
  private bound: Address | undefined;

  constructor(
    private readonly namespace: Namespace,
    readonly hostAddress: string,
    readonly process: Process,
    readonly accept: (socket: Socket) => void,
  ) {
    super();
  }

  listen(address: Address, done: () => void): void {
    const { listeners } = this.namespace;
    const name = `${address.host}:${address.port}`;
    if (listeners.has(name)) throw systemError("EADDRINUSE", "listen", name);
    this.bound = address;
    listeners.set(name, this);
    this.process.handles.add(this);
    this.process.after(0, done);
  }

  address(): Address | undefined {
    return this.bound;
  }

  close(done: () => void): void {
    this.release();
    this.process.after(0, done);
  }

  release(): void {
    if (this.process.handles.delete(this))
      this.namespace.listeners.delete(`${this.bound!.host}:${this.bound!.port}`);
  }
}

class Socket extends Duplex {
  other: Socket | undefined;
  route: Route | undefined;
  bytesRead = 0;
  readonly remotePort = 0;

  constructor(
    private readonly process: Process,
    readonly remoteAddress: string,
    private readonly delayUs: number,
  ) {
    super({ allowHalfOpen: false });
    process.handles.add(this);
  }

  override _read(): void {}

  override _write(bytes: Buffer, _encoding: string, done: () => void): void {
    this.send(Buffer.from(bytes));
    done();
  }

  override _final(done: () => void): void {
    this.release();
    done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.release();
    this.process.after(0, () => done(error));
  }

  release(): void {
    this.send(null);
    this.other = undefined;
    this.process.handles.delete(this);
  }

  readonly setNoDelay = (): this => this;
  readonly ref = (): this => this;
  readonly unref = (): this => this;

  /** Null ends the stream. */
  private send(bytes: Buffer | null): void {
    const { other } = this;
    this.route?.(() =>
      other?.process.after(this.delayUs, () => {
        other.bytesRead += bytes?.length ?? 0;
        if (!other.destroyed) other.push(bytes);
      }),
    );
  }
}
