/** If this fails, `cluster-test overload` passes a server that applies what it has refused, or loses what it has confirmed. */
import { expect, test } from "vitest";
import { Flooder } from "../../../cluster-test/scenarios/overload/flooder.js";
import { loadsNamed } from "../../../cluster-test/scenarios/overload/loads.js";

/** The server confirms call 1, refuses call 2, and lets the others time out. */
async function verdictOn(effects: readonly number[]): Promise<string> {
  const send = async (_connection: unknown, id: number): Promise<void> => {
    if (id > 1) throw new Error(id === 2 ? "etcdserver: too many requests" : "context deadline exceeded");
  };
  const flooder = new Flooder(loadsNamed(["put"])[0]!, { send, effects: async () => new Set(effects) }, []);
  await flooder.patiently(1, 1);
  return flooder.checkEffects().catch((error: Error) => error.message);
}

test.each([
  [[1, 3], "0 of 1"],
  [[1, 2], "1 refused writes took effect, such as 2"],
  [[3], "1 confirmed writes are missing, such as 1"],
])("if the writes %j took effect, the verdict is '%s'", async (effects, verdict) => {
  expect(await verdictOn(effects)).toBe(verdict);
});
