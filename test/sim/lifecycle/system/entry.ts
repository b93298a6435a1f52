/** What a simulated process can run. product.ts bundles this file, and each process evaluates the bundle for itself. */
import { changeLimits } from "../../../support/vitest/changed-limits.js";

// Files are in memory, and the checks search them.
changeLimits({
  walSegmentBytes: 4 * 1024,
  walFillBytes: 4 * 1024,
  walFirstFillBytes: 4 * 1024,
  diskReserveBytesMin: 1024,
  diskMergeBytesMax: 1024,
});

export const server = () => import("../../../../src/server/run-server.js");
export const cli = () => import("../../../../src/cli/main.js");
export const client = () => import("./client.js");
