/**
 * Timers, clocks and random numbers of the client library in virtual time. The library runs in programs, so it uses the global ones. All of a simulation
 * runs in one go, so nobody else notices.
 */
import type { Scheduler } from "../scheduler.js";

interface VirtualTimer {
  unref(): VirtualTimer;
  ref(): VirtualTimer;
}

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
  const running = new Set<VirtualTimer>();
  const start = (fire: () => void, delayMs: number | undefined, repeats: boolean): VirtualTimer => {
    const timer: VirtualTimer = { unref: () => timer, ref: () => timer };
    const next = (): void => {
      // As in Node.js, each timer needs at least a millisecond.
      const delayUs = (Math.max(1, delayMs ?? 0) * 1_000) / rate;
      // No owner: a program can go on in the event of a member, and its timer must not end with that member.
      scheduler.after(delayUs, undefined, () => {
        if (!running.has(timer)) return;
        if (!repeats) running.delete(timer);
        fire();
        if (repeats) next();
      });
    };
    running.add(timer);
    next();
    return timer;
  };
  const clear = (timer: VirtualTimer | undefined): void => {
    if (timer !== undefined) running.delete(timer);
  };
  const nowMs = (): number => (scheduler.nowUs / 1_000) * rate;
  Object.assign(globalThis, {
    setTimeout: (fire: () => void, delayMs?: number) => start(fire, delayMs, false),
    setInterval: (fire: () => void, delayMs?: number) => start(fire, delayMs, true),
    clearTimeout: clear,
    clearInterval: clear,
  });
  Object.defineProperty(performance, "now", { configurable: true, value: nowMs });
  Date.now = () => Math.floor(wallMs + nowMs());
  Math.random = random;
  try {
    act(running);
  } finally {
    Object.assign(globalThis, Object.fromEntries(usual));
    Reflect.deleteProperty(performance, "now");
    Date.now = usualNow;
    Math.random = usualRandom;
  }
}
