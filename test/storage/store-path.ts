import { join } from "node:path";
import { tempPathForTest } from "../support/vitest/fixtures.js";

/** Returns the path of a store that does not exist yet. It is removed when the running test has finished. */
export async function storePath(): Promise<string> {
  return join(await tempPathForTest("revision-store"), "store");
}
