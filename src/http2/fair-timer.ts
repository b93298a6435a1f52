/**
 * Timers for the time limits of a peer. The event loop runs timers before it reads sockets. So after a pause of this
 * process (a busy or suspended machine, a long task), a plain timer would report a peer as late although its bytes
 * are already in the kernel. These timers fire only after the sockets were read once more.
 *
 * They never call `clearImmediate`. The tests of an embedding program may install fake timers for a while, and if Node.js is asked to
 * clear a fake immediate, it loses count of the real ones: the next one never runs, and the event loop spins.
 */

import type { Socket } from "node:net";
import { sharedInterval } from "../base/async/shared-interval.js";
import { setTimeout } from "../base/timers.js";
import { http2Limits } from "./limits.js";
import { accountOf } from "./server/open-connections.js";

/**
 * Calls `late` after `delayMs` and `turns` further turns of the event loop. Those take microseconds, unless this process is busy or
 * starved. The returned function cancels the timer.
 */
export function fairTimeout(delayMs: number, late: () => void, holdsProcess = true, turns = 1): () => void {
  let isCancelled = false;
  const afterTurns = (left: number): void => {
    if (isCancelled) return;
    if (left === 0) late();
    else setImmediate(() => afterTurns(left - 1));
  };
  const timer = setTimeout(() => afterTurns(turns), delayMs);
  if (!holdsProcess) timer.unref();
  return () => {
    clearTimeout(timer);
    isCancelled = true;
  };
}

/**
 * Calls `sweep` every `intervalMs`, until the returned function is called. `nowMs` is the time (performance.now)
 * before the sockets were read. The timer does not keep the process alive.
 */
export function fairInterval(intervalMs: number, sweep: (nowMs: number) => void): () => void {
  let isStopped = false;
  const stop = sharedInterval(intervalMs, () => {
    const nowMs = performance.now();
    setImmediate(() => isStopped || sweep(nowMs));
  });
  return () => {
    stop();
    isStopped = true;
  };
}

/**
 * Closes the socket in a way that lets the last bytes reach the peer. If a socket is closed with unread input, the
 * kernel sends RST, which can overtake the GOAWAY. So we read and drop input until the peer closes, for at most
 * `lingerMs`.
 */
export function lingerThenDestroy(socket: Socket, lingerMs: number = http2Limits.closeLingerMs): void {
  if (socket.destroyed) return;
  if (!socket.writableEnded) {
    socket.destroy();
    return;
  }
  socket.once(
    "close",
    // The socket keeps the process alive as long as it should.
    fairTimeout(lingerMs, () => socket.destroy(), false),
  );
  socket.on("data", (dropped: Buffer) => accountOf(socket).note(dropped.length)).resume();
}
