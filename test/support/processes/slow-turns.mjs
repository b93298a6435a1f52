/**
 * Loaded into a member with --import. After SIGWINCH, each turn of its event loop takes QUORATE_TURN_MS, as on a starved machine, but uses no
 * CPU time for that. What a busy host adds to a turn is part of that time. Its clock then runs at QUORATE_CLOCK_RATE.
 */
import { isMainThread } from "node:worker_threads";

const never = new Int32Array(new SharedArrayBuffer(4));
const realNow = performance.now.bind(performance);
let beganMs = 0;

function stall() {
  Atomics.wait(never, 0, 0, Math.max(0, beganMs + Number(process.env.QUORATE_TURN_MS) - realNow()));
  beganMs = realNow();
  setImmediate(stall);
}

// A start takes hundreds of turns, and too much CPU time for a fast clock.
if (isMainThread) process.once("SIGWINCH", () => import("./skewed-clock.mjs").then(stall));
