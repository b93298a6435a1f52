import { otherRuntime } from "../base/other-runtime.js";

/** Throws an Error under Bun and Deno. */
export function requireNode(entryPoint: "quorate/server" | "quorate/testing"): void {
  const runtime = otherRuntime();
  if (runtime === undefined) return;
  throw new Error(
    `${entryPoint} needs Node.js, and this is ${runtime}: run this program with node, or connect quorate/client to a member in another process`,
  );
}
