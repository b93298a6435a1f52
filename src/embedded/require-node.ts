import { refuseOldNode } from "../base/node-release.js";
import { otherRuntime } from "../base/other-runtime.js";

/** Throws an Error under Bun, Deno and an older Node.js. */
export function requireNode(entryPoint: "quorate/server" | "quorate/testing"): void {
  refuseOldNode();
  const runtime = otherRuntime();
  if (runtime === undefined) return;
  throw new Error(
    `${entryPoint} needs Node.js, and this is ${runtime}: run this program with node, or connect quorate/client to a member in another process`,
  );
}
