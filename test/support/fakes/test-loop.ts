/** An event loop whose readings do not depend on the host: they stay 0, unless `source` has others. */
import { nextTurn } from "../../../src/base/async/next-turn.js";
import { Loop } from "../../../src/loop/loop.js";
import type { LoopSource } from "../../../src/loop/port.js";

const settled = (): Promise<void> => new Promise((resolve) => process.nextTick(resolve));

export function testLoop(source: Partial<LoopSource> = {}): Loop {
  const zero = (): number => 0;
  const readings = { nowMs: zero, cpuMs: zero, cpuWaitMs: zero, idleMs: zero, turnCount: zero };
  return new Loop({ ...readings, sliceMs: 0, nextTurn, rest: nextTurn, settled, ...source });
}
