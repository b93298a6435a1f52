/**
 * Limits the connections of all servers in this process, because a member without a free file descriptor cannot write its
 * log. HTTP/1.1 connections may be idle for any time, as in etcd: clients keep them for later requests. Only above the
 * limit, each new connection closes another one: the oldest that has asked for nothing yet, or else the HTTP/1.1 connection that has been
 * idle for longest. If all connections work, the new one is refused.
 */

import type { Server } from "node:http";
import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";
import { readOptionalFile } from "../../base/optional-file.js";
import { acceptedSocket } from "../../base/runtime/tls-server.js";
import type { MemoryBudget } from "../../memory/budget.js";
import { type MemoryAccount, MemoryUse, unlimitedAccount } from "../../memory/budget.js";
import { http2Limits } from "../limits.js";

const files = openFileLimit() ?? Number.POSITIVE_INFINITY;
const filesForConnections = Math.max(files - http2Limits.filesReserved, files / 2);

const open = new Set<Socket>();
/** Connections without a request of HTTP/1.1 or the preface of HTTP/2, the oldest first. */
const silent = new Set<Socket>();
/**
 * HTTP/1.1 connections between two requests, in the order in which they became idle, with the time (performance.now) up to which each
 * counts as working.
 */
const idle = new Map<Socket, number>();

/** Returns false if there is no room for another connection. Members may use a part of the reserve. */
export function makeRoom(endpoint: "client" | "peer"): boolean {
  const reserve = endpoint === "peer" ? http2Limits.connectionsForPeers : 0;
  if (open.size < Math.min(http2Limits.connectionsMax, filesForConnections) + reserve) return true;
  const [dispensable = longestIdle()] = silent;
  if (dispensable === undefined) return false;
  dispensable.destroy();
  // Its event "close" comes later.
  silent.delete(dispensable);
  idle.delete(dispensable);
  return true;
}

function longestIdle(): Socket | undefined {
  const nowMs = performance.now();
  for (const [socket, worksUntilMs] of idle) if (worksUntilMs <= nowMs) return socket;
  return undefined;
}

/** Counts a connection until it closes. */
export function countConnection(socket: Socket): void {
  open.add(socket);
  silent.add(socket);
  socket.once("close", () => {
    open.delete(socket);
    silent.delete(socket);
  });
}

const accounts = new WeakMap<object, MemoryAccount>();

/** The memory account of a socket; the unlimited one if it is not a client's. */
export function accountOf(socket: object): MemoryAccount {
  return accounts.get(socket) ?? unlimitedAccount;
}

/** `evict` must close the socket. */
export function openAccount(socket: Socket, budget: MemoryBudget, evict: (reason: string) => void): void {
  if (socket.destroyed) return;
  const account = budget.open(evict);
  accounts.set(socket, account);
  account.count(MemoryUse.Connections, http2Limits.connectionBytes);
  socket.once("close", () => {
    account.count(MemoryUse.Connections, -http2Limits.connectionBytes);
    account.close();
  });
}

/** The client speaks HTTP. */
export function noteSpeaking(socket: Socket): void {
  silent.delete((socket instanceof TLSSocket ? acceptedSocket(socket) : undefined) ?? socket);
}

/** Watches which connections of `http1` are idle. */
export function watchIdleConnections(http1: Server): void {
  const requests = new WeakMap<Socket, { running: number; served: number }>();
  const count = (socket: Socket, change: 1 | -1): void => {
    const counts = requests.get(socket) ?? { running: 0, served: 0 };
    requests.set(socket, counts);
    counts.running += change;
    if (change < 0) counts.served++;
    idle.delete(socket);
    if (counts.running > 0 || socket.destroyed) return;
    // Who has come back is likely to come back again soon.
    idle.set(socket, counts.served > 1 ? performance.now() + http2Limits.idleWorkingMs : 0);
  };
  http1.on("connection", (socket: Socket) => socket.once("close", () => idle.delete(socket)));
  http1.on("request", ({ socket }, response) => {
    noteSpeaking(socket);
    count(socket, 1);
    response.once("close", () => count(socket, -1));
  });
}

/** The largest number of files and sockets that this process may have open; undefined if the system does not show it. */
export function openFileLimit(): number | undefined {
  const limit = /^Max open files\s+(\d+)/m.exec(readOptionalFile("/proc/self/limits") ?? "")?.[1];
  return limit === undefined ? undefined : Number(limit);
}
