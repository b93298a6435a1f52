/**
 * Lets the TLS handshakes of clients begin one after the other, with several turns of the event loop in between. A handshake costs as much
 * as dozens of calls, and a call needs several turns. With one handshake in each turn, every call and heartbeat would wait for several of
 * them. Turns without work take microseconds, so a server that has nothing else to do loses no speed.
 *
 * Node.js accepts one connection in each turn. So connections wait here and not in the kernel, and the server sees how long they wait, and
 * whether their clients have given up. open-connections.ts bounds their number.
 */
import type { Socket } from "node:net";
import { nextTurn } from "../base/next-turn.js";
import { hasPeerClosed } from "../base/runtime/tls-server.js";
import { http2Limits } from "./limits.js";

interface Waiting {
  readonly socket: Socket;
  readonly sinceMs: number;
  readonly resolve: () => void;
}

/** Oldest first. The servers of a process share it, as they share the event loop. */
const waiting = new Set<Waiting>();
let isPacing = false;

/** Resolves when the handshake may begin. If the client has left by then, the socket is destroyed. */
export function handshakeTurn(socket: Socket): Promise<void> | undefined {
  if (isPacing) return new Promise((resolve) => waiting.add({ socket, sinceMs: performance.now(), resolve }));
  void pace();
  return undefined;
}

/** How long the oldest connection has waited for its handshake; 0 if none waits. */
export function handshakeWaitMs(): number {
  const [oldest] = waiting;
  return oldest === undefined ? 0 : performance.now() - oldest.sinceMs;
}

async function pace(): Promise<void> {
  isPacing = true;
  await serveOthers();
  for (const next of waiting) {
    waiting.delete(next);
    if (hasPeerClosed(next.socket)) next.socket.destroy();
    next.resolve();
    if (!next.socket.destroyed) await serveOthers();
  }
  isPacing = false;
}

async function serveOthers(): Promise<void> {
  const { handshakeGapTurnsMin, handshakeGapTurnsMax, handshakeGapMsMax } = http2Limits;
  const untilMs = performance.now() + handshakeGapMsMax;
  for (let turns = 0; turns < handshakeGapTurnsMax; turns++) {
    if (turns >= handshakeGapTurnsMin && performance.now() >= untilMs) return;
    await nextTurn();
  }
}
