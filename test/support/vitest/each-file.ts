/**
 * Runs before each test file. The files of one process share its modules (test/runner/all.config.ts). Here stands what makes
 * them independent, and quick.
 */
import { afterEach, beforeEach, chai, expect, type WorkerGlobalState } from "vitest";
import { prepareModules } from "./prepare-modules.js";

prepareModules();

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

/**
 * On a slow host, a single test can compute for that minute too. The report of its start has then arrived, but the time limit for the
 * answer fires before the answer is read. Vitest 3 has no option for this limit.
 */
const worker: WorkerGlobalState = Reflect.get(globalThis, "__vitest_worker__");
const { rpc } = worker;
const reportPatiently = (...update: Parameters<typeof rpc.onTaskUpdate>) =>
  rpc.onTaskUpdate(...update).catch((error: unknown) => {
    if (!String(error).includes('Timeout calling "onTaskUpdate"')) throw error;
  });
worker.rpc = new Proxy(rpc, {
  get: (_, name) => (name === "onTaskUpdate" ? reportPatiently : Reflect.get(rpc, name)),
});
