/** Finds the processes at the other end of connections on loopback, from the tables of Linux. */
import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import type { Socket } from "node:net";

/** To read the table of all connections takes up to 50 ms on a busy machine. */
const readIntervalMs = 500;

export class SocketOwners {
  /** By the port from which it calls: the place of a process in `pids`. */
  private callers = new Map<number, number>();
  private readAtMs = Number.NEGATIVE_INFINITY;

  /** `pids` returns the processes that may call. */
  constructor(private readonly pids: () => readonly (number | undefined)[]) {}

  /** The place of the caller in `pids`, −1 for any other process. Undefined: not known yet; ask again in half a second. */
  callerOf(accepted: Socket, acceptedAtMs: number): number | undefined {
    if (this.readAtMs < acceptedAtMs && performance.now() - this.readAtMs > readIntervalMs) this.read();
    return this.readAtMs < acceptedAtMs ? undefined : (this.callers.get(accepted.remotePort!) ?? -1);
  }

  private read(): void {
    this.readAtMs = performance.now();
    const ports = new Map<string, number>();
    for (const row of readFileSync("/proc/net/tcp", "latin1").split("\n").slice(1, -1)) {
      const columns = row.trim().split(/\s+/);
      ports.set(`socket:[${columns[9]}]`, Number.parseInt(columns[1]!.split(":")[1]!, 16));
    }
    this.callers = new Map();
    for (const [at, pid] of this.pids().entries()) {
      for (const socket of pid === undefined ? [] : socketsOf(pid)) {
        const port = ports.get(socket);
        if (port !== undefined) this.callers.set(port, at);
      }
    }
  }
}

function socketsOf(pid: number): readonly string[] {
  const folder = `/proc/${pid}/fd`;
  return attempt(() => readdirSync(folder), []).map((fd) =>
    attempt(() => readlinkSync(`${folder}/${fd}`), ""),
  );
}

/** The process may end, or close a file, while this reads. */
function attempt<Value>(read: () => Value, otherwise: Value): Value {
  try {
    return read();
  } catch {
    return otherwise;
  }
}
