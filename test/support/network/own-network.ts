/** For tests of programs and libraries that know addresses in the internet. They run where they cannot reach one. */
import { join, resolve } from "node:path";
import { describe, expect, test } from "vitest";
import { runToEnd } from "../processes/child-process.js";
import { hasOnlyLoopback, missingNetworks } from "./network-namespace.js";

const root = resolve(import.meta.dirname, "../../..");

/**
 * Defines the tests if there is only loopback. Otherwise it defines one test, which calls `download` and then runs the file again in a
 * network namespace. So all tests of the file must be in this one call.
 */
export function describeInOwnNetwork(
  name: string,
  download: () => Promise<unknown>,
  define: () => void,
): void {
  if (hasOnlyLoopback()) {
    describe(name, define);
    return;
  }
  test(`${name}, in a network namespace`, async ({ task, skip }) => {
    const missing = missingNetworks();
    if (missing !== undefined && process.env.CI === undefined) skip(missing);
    await download();
    const vitest = [
      process.execPath,
      join(root, "node_modules/vitest/vitest.mjs"),
      "run",
      task.file.filepath,
    ];
    const inside = ["-rn", "sh", "-c", 'ip link set lo up && exec "$@"', "sh", ...vitest];
    const { code, stdout, stderr } = await runToEnd("unshare", inside, { cwd: root });
    expect(code, `${stdout}\n${stderr}`).toBe(0);
  });
}
