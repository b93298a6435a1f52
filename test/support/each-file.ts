/**
 * Runs before each test file. The files of one process share its modules (test/all.config.ts). Here stands what makes
 * them independent, and quick.
 */

import { EventEmitter } from "node:events";
import { readFileSync } from "node:fs";
import { Socket } from "node:net";
import { afterAll, afterEach, beforeEach, chai, expect, vi } from "vitest";

/**
 * A file gets modules of its own if it replaces one, a timer or a variable, or looks at the memory of the process. Modules that are already
 * loaded would go on with the original, or count what another file has left. And the next file must not get these.
 */
const needsOwnModules = /\bvi\.(?:mock|useFakeTimers|stubEnv)\(|\bmemoryOfProcess\b/;
if (needsOwnModules.test(readFileSync(expect.getState().testPath!, "utf8"))) {
  vi.resetModules();
  afterAll(() => void vi.resetModules());
}

// After the reset, so that these are the modules which the file gets.
const { limits } = await import("../../src/base/limits.js");
const { memoryOfProcess } = await import("../../src/server/process/process-memory.js");
const { testMemory } = await import("./test-memory.js");
const { isOverwrittenSoon } = await import("../../src/base/runtime/shared-reads.js");
const { clientLimits } = await import("../../src/client/limits.js");
const { standbyLimits } = await import("../../src/replication/standby/limits.js");
const { killLeftProcesses } = await import("./child-process.js");

afterAll(killLeftProcesses);

for (const { pool } of [testMemory, memoryOfProcess()]) {
  // What uses memory that it has given back then finds wrong bytes at once.
  pool.overwritesFree = true;
  // An earlier file has left free buffers. The first call only marks them as unused.
  pool.dropUnused();
  pool.dropUnused();
}

// So does what keeps bytes in the buffer that all sockets read into.
Socket.prototype.emit = function (event: string, ...args: unknown[]) {
  const isHeard = EventEmitter.prototype.emit.call(this, event, ...args);
  const [chunk] = args;
  if (event === "data" && chunk instanceof Uint8Array && isOverwrittenSoon(chunk)) chunk.fill(0xdb);
  return isHeard;
};

// The defaults of a client are for users. A busy machine can take longer.
Object.assign(clientLimits, { clientCallMs: 60_000, clientDialMs: 60_000 });

// Otherwise another file would fail, and only in some orders.
const shared = () => ({
  ...limits,
  ...clientLimits,
  ...standbyLimits,
  ...testMemory.shares,
  directory: process.cwd(),
});
const found = shared();
afterAll(() => expect(shared(), "a file must restore what it changes").toEqual(found));

// TypeScript finds misspelt matchers, so chai needs no proxy around each assertion.
chai.config.useProxy = false;

/**
 * Each call of `expect` copies all own fields of Vitest's state, to count the call. That takes several times as long as the
 * comparison. Inherited fields can be read as before, and are not copied.
 */
beforeEach(() => {
  const state = expect.getState();
  if (Object.getPrototypeOf(state) === Object.prototype) Object.setPrototypeOf(state, {});
  const { assertionCalls: _, ...fields } = Object.getOwnPropertyDescriptors(state);
  Object.defineProperties(Object.getPrototypeOf(state), fields);
  for (const name of Object.keys(fields)) Reflect.deleteProperty(state, name);
});

/**
 * Tests without a pause would run in one turn of the event loop. Vitest's messages between its processes would wait for the
 * last of them, and on a slow machine they end the run after a minute.
 */
const { setImmediate } = globalThis;
afterEach(() => new Promise<void>((resolve) => void setImmediate(resolve)));
