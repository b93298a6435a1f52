/**
 * Runs before each test file. The files of one process share its modules (test/runner/all.config.ts). Here stands what makes
 * them independent, and quick.
 */
import { afterEach, beforeEach, chai, expect } from "vitest";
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
