/**
 * A test file that imports this first gets modules of its own. It needs them to replace a module, the timers or a variable, or to count
 * what a whole process holds: loaded modules would keep the original, and what earlier files have left.
 */
import { afterAll, vi } from "vitest";

vi.resetModules();
// The next file must not get them.
afterAll(() => void vi.resetModules());

const { prepareModules } = await import("./prepare-modules.js");
prepareModules();
