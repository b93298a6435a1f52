/**
 * Runs before each test file. The files of one process share its modules (test/runner/all.config.ts). Here stands what makes
 * them independent, and quick.
 */
import { afterEach, chai } from "vitest";
import { prepareModules } from "./prepare-modules.js";

prepareModules();

// TypeScript finds misspelt matchers, so chai needs no proxy around each assertion.
chai.config.useProxy = false;

/** Tests without a pause would run in one turn of the event loop, and the callbacks that one has left would run during a later one. */
const { setImmediate } = globalThis;
afterEach(() => new Promise<void>((resolve) => void setImmediate(resolve)));
