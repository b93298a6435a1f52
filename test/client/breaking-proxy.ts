/** A TCP proxy in front of a server. Tests use it to break connections. */
import { connect, createServer, type Socket } from "node:net";

type Direction = "requests" | "answers";

export interface BreakingProxy extends Disposable {
  readonly endpoint: string;
  /** New connections go to this server, as when the address of a name changes. */
  leadTo(target: string): void;
  /** Breaks all connections. */
  cut(): void;
  /** Breaks all connections, and new ones too until `resume`. */
  pause(): void;
  resume(): void;
  /** The same as `pause`, when clients have got so many more bytes. */
  pauseAfter(bytes: number): void;
  /** Lets nothing through in one direction until `release`, as a server that is suspended, or an answer that is late. */
  hold(direction: Direction): void;
  release(): void;
  /** Bytes that clients have got. */
  readonly sentBytes: number;
  stop(): void;
}

export async function startProxy(target: string, port = 0): Promise<BreakingProxy> {
  let leadsTo = target;
  const sockets = new Set<Socket>();
  const pipes = new Set<{ readonly direction: Direction; readonly from: Socket; readonly to: Socket }>();
  const held = new Set<Direction>();
  let isPaused = false;
  let sentBytes = 0;
  let sentBytesMax = Number.POSITIVE_INFINITY;
  const server = createServer((near) => {
    if (isPaused) {
      near.on("error", () => {});
      near.resetAndDestroy();
      return;
    }
    const [host, port] = leadsTo.split(":");
    const far = connect(Number(port), host);
    for (const socket of [near, far]) {
      sockets.add(socket);
      socket.on("error", () => {});
      socket.on("close", () => {
        sockets.delete(socket);
        near.destroy();
        far.destroy();
      });
    }
    const pair = [
      { direction: "requests", from: near, to: far },
      { direction: "answers", from: far, to: near },
    ] as const;
    for (const pipe of pair) pipes.add(pipe);
    near.on("close", () => {
      for (const pipe of pair) pipes.delete(pipe);
    });
    far.on("data", (bytes) => {
      sentBytes += bytes.length;
      if (sentBytes >= sentBytesMax) pause();
    });
    for (const { direction, from, to } of pair) {
      if (held.has(direction)) from.pause();
      else from.pipe(to);
    }
  });
  await new Promise<void>((resolve) => server.listen(port, "127.0.0.1", resolve));
  const address = server.address();
  const cut = (): void => {
    for (const socket of sockets) socket.resetAndDestroy();
  };
  const pause = (): void => {
    isPaused = true;
    sentBytesMax = Number.POSITIVE_INFINITY;
    cut();
  };
  const stop = (): void => {
    cut();
    server.close();
  };
  const ownPort = typeof address === "object" ? address?.port : undefined;
  return {
    endpoint: `127.0.0.1:${ownPort}`,
    leadTo(next) {
      leadsTo = next;
    },
    cut,
    pause,
    resume() {
      isPaused = false;
    },
    pauseAfter(bytes) {
      sentBytesMax = sentBytes + bytes;
    },
    hold(direction) {
      held.add(direction);
      for (const pipe of pipes) if (pipe.direction === direction) pipe.from.unpipe(pipe.to).pause();
    },
    release() {
      for (const { direction, from, to } of pipes) if (held.has(direction)) from.pipe(to);
      held.clear();
    },
    get sentBytes() {
      return sentBytes;
    },
    stop,
    [Symbol.dispose]: stop,
  };
}
