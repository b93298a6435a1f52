/**
 * Lets the TLS handshakes of clients begin one after the other, with turns of the event loop in between. A handshake costs as much as dozens
 * of calls, and a call needs several turns. With one handshake in each turn, every call and heartbeat would wait for several of them.
 *
 * The gap after a handshake ends when other work has had as much time as that handshake took. So where turns are long, each has a
 * handshake, as without this queue. Turns without work take microseconds, so a server that has nothing else to do loses no speed.
 *
 * Node.js accepts one connection in each turn. Where gaps have several turns, connections therefore wait here and not in the kernel, and the
 * server sees whether their clients have given up. open-connections.ts bounds their number.
 */
import type { Socket } from "node:net";
import { nextTurn } from "../../base/async/next-turn.js";
import { hasPeerClosed } from "../../base/runtime/tls-server.js";
import { http2Limits } from "../limits.js";

interface Waiting {
  readonly socket: Socket;
  readonly sinceMs: number;
  readonly begin: () => void;
}

/** Oldest first. The servers of a process share it, as they share the event loop. */
const waiting = new Set<Waiting>();
/** Open connections that have passed the queue, oldest first, each with the time in which it was the next one. */
const passed = new Set<{ readonly fromMs: number; readonly toMs: number }>();
let passedMs = 0;
let isPacing = false;
/** Since when each turn has accepted a connection. Only a turn without one shows that none waits in the kernel. */
let acceptingSinceMs: number | undefined;
let hasAccepted = false;

/** To be called in the turn that accepts a connection. Returns the earliest time (performance.now) since which it can have waited. */
export function noteAccepted(): number {
  hasAccepted = true;
  if (acceptingSinceMs === undefined) void watchAccepting();
  acceptingSinceMs ??= performance.now();
  return acceptingSinceMs;
}

/** Calls `begin`, which must not throw, when the handshake may begin. If the client has left by then, the socket is destroyed before. */
export function queueHandshake(socket: Socket, sinceMs: number, begin: () => void): void {
  waiting.add({ socket, sinceMs, begin });
  if (!isPacing) void pace();
}

/**
 * How long the oldest new connection has waited, if it was mostly behind clients that keep their connections, as lease holders do after a
 * restart. Otherwise 0, because one client can keep the queue long for ever with connections that come and go.
 */
export function handshakeBacklogMs(): number {
  const [oldest] = waiting;
  const nowMs = performance.now();
  const sinceMs = Math.max(oldest?.sinceMs ?? acceptingSinceMs ?? nowMs, nowMs - http2Limits.dialMsMax);
  let stayingMs = 0;
  for (const earlier of passed) {
    if (earlier.toMs <= sinceMs) passed.delete(earlier);
    else stayingMs += earlier.toMs - Math.max(earlier.fromMs, sinceMs);
  }
  const waitMs = nowMs - sinceMs;
  return 2 * stayingMs > waitMs ? waitMs : 0;
}

async function watchAccepting(): Promise<void> {
  for (await nextTurn(); hasAccepted; await nextTurn()) hasAccepted = false;
  acceptingSinceMs = undefined;
}

async function pace(): Promise<void> {
  isPacing = true;
  for (const next of waiting) {
    waiting.delete(next);
    if (hasPeerClosed(next.socket)) next.socket.destroy();
    if (next.socket.destroyed) next.begin();
    else await serveOthers(await shakeHands(next));
  }
  isPacing = false;
}

/** Resolves to the time that the answer to the ClientHello took. */
async function shakeHands({ socket, sinceMs, begin }: Waiting): Promise<number> {
  const asNext = { fromMs: Math.max(passedMs, sinceMs), toMs: performance.now() };
  passedMs = asNext.toMs;
  passed.add(asNext);
  socket.once("close", () => passed.delete(asNext));
  begin();
  // A new TLSSocket handles the bytes that have already arrived in a `nextTick`.
  await new Promise((resolve) => process.nextTick(resolve));
  return performance.now() - passedMs;
}

async function serveOthers(forMs: number): Promise<void> {
  const untilMs = performance.now() + forMs;
  for (let turns = 0; turns < http2Limits.handshakeGapTurnsMax; turns++) {
    await nextTurn();
    if (performance.now() >= untilMs) return;
  }
}
