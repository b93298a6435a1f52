/**
 * Pause in ms of a client between two requests. `npm run cluster-test` has none. In `npm run test:all`, such clients would take the processor
 * from the members that a test waits for, and from other tests.
 */
export const loadRestMs = process.env.VITEST === undefined ? 0 : 10;
