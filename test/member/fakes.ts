/** For tests of one part of a member, without the others. */
import { type CoreEvent, type Effects, noEffects } from "../../src/core/member/events.js";
import type { PartContext } from "../../src/member/context.js";
import { type Driver, type TurnListener, type TurnStep, turnSteps } from "../../src/member/driver.js";
import { RecentSamples } from "../../src/member/health/gauges.js";
import type { StalledWrites } from "../../src/member/health/stalled-writes.js";
import type { MemberParts } from "../../src/member/member.js";
import { newsOf } from "../../src/member/news.js";
import type { LogBacklog } from "../../src/member/store/log-backlog.js";

/** Whatever a part may ask for. */
export type Parts = PartContext &
  MemberParts & {
    readonly quorumDiskMs: () => number;
    readonly backlog: LogBacklog;
    readonly stall: StalledWrites;
  };

export interface FakeDriver extends Driver {
  /** Reports a turn with these effects to the listeners. */
  report(effects?: Partial<Effects>): void;
  passTick(nowMs?: number): void;
}

/** A driver without a core. Events go to `push`. */
export function fakeDriver(push: (event: CoreEvent) => unknown = () => {}): FakeDriver {
  const listeners: [TurnStep, number, TurnListener][] = [];
  const tickListeners: ((nowMs: number) => void)[] = [];
  const driver: Partial<FakeDriver> = {
    push,
    take: push,
    schedule: () => {},
    stayAwake: () => {},
    isPaused: false,
    on: (step, news, listener) => void listeners.push([step, news, listener]),
    onTick: (listener) => void tickListeners.push(listener),
    report: (some) => {
      const effects = { ...noEffects(), ...some };
      for (const step of turnSteps)
        for (const [its, news, listener] of listeners)
          if (its === step && (news & newsOf(effects)) !== 0) listener(effects);
    },
    passTick: (nowMs = 0) => {
      for (const listener of tickListeners) listener(nowMs);
    },
  };
  return driver as FakeDriver;
}

/** Of a log that has not been synced. */
export const idleOutput = {
  syncsMs: new RecentSamples(),
  disk: { diskMs: (_nowMs) => 0 },
} as Parts["output"];

export const defaultTimers = { heartbeatMs: 100, electionTicks: 10 };
