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

/** Hosts that reach each other. Another namespace can have the same addresses. */
export class Namespace {
  readonly listeners = new Map<string, Listener>();
  /** By address: how long it takes to connect to this host, as with slow DNS. */
  readonly connectDelaysUs = new Map<string, number>();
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
      listener.accept(socket.other);
      socket.emit("connect");
    });
    return socket;
  };
  const createServer = (_options: object, accept: Listener["accept"]) =>
    new Listener(namespace, process, accept);
  return { BlockList, SocketAddress, isIP, isIPv4, isIPv6, connect, createServer };
}

class Listener extends EventEmitter {
  private bound: Address | undefined;

  constructor(
    private readonly namespace: Namespace,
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
    other?.process.after(this.delayUs, () => {
      other.bytesRead += bytes?.length ?? 0;
      if (!other.destroyed) other.push(bytes);
    });
  }
}
