/**
 * Timers, clocks and random numbers of the client library in virtual time. The library runs in programs, so it uses the global ones. All of a simulation
 * runs in one go, so nobody else notices.
 */
import type { Scheduler } from "../scheduler.js";
import { virtualTimers } from "../virtual-timers.js";

const replaced = ["setTimeout", "setInterval", "clearTimeout", "clearInterval"] as const;

export interface ProgramMachine {
  /** Unix time at the start. */
  readonly wallMs: number;
  /** Of both clocks, in local seconds per true second. */
  readonly rate: number;
  /** As `Math.random`. */
  readonly random: () => number;
}

/** `act` gets the timers that run. */
export function inVirtualTime(
  scheduler: Scheduler,
  { wallMs, rate, random }: ProgramMachine,
  act: (timers: ReadonlySet<unknown>) => void,
): void {
  const usual = replaced.map((name) => [name, globalThis[name]] as const);
  const [usualNow, usualRandom] = [Date.now, Math.random];
  // No owner: a program can continue in the event of a member, and its timer must not end with that member.
  const { running, ...timers } = virtualTimers((us, fire) => scheduler.after(us / rate, undefined, fire));
  const nowMs = (): number => (scheduler.nowUs / 1_000) * rate;
  Object.assign(globalThis, timers);
  Object.defineProperty(performance, "now", { configurable: true, value: nowMs });
  Date.now = () => Math.floor(wallMs + nowMs());
  Math.random = random;
  let ids = 0;
  Object.defineProperty(crypto, "randomUUID", { configurable: true, value: () => `id-${++ids}` });
  try {
    act(running);
  } finally {
    Object.assign(globalThis, Object.fromEntries(usual));
    Reflect.deleteProperty(performance, "now");
    Reflect.deleteProperty(crypto, "randomUUID");
    Date.now = usualNow;
    Math.random = usualRandom;
  }
}
