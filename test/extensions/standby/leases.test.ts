/** Leases at a site that may have been replaced. If this fails, a lost standby costs clients their locks. */
import { expect, test } from "vitest";
import type { QuorateClient } from "../../../src/client/index.js";
import { standbyLimits } from "../../../src/extensions/standby/limits.js";
import { lastingSite, replicated, server } from "./sites.js";

/** Restarts a primary with a key of a 2 s lease, whose standby is down. Resolves after the fence. */
async function restartedWithLease() {
  const flags = { ...(await lastingSite()), electionTimeout: 100, heartbeatInterval: 10 };
  const primary = await server(flags);
  const standby = await server({ standbyOf: [primary.endpoint] });
  await replicated(primary.client(), standby.endpoint);
  await standby.stop();
  const { ID: lease } = await primary.client().leases.grant(2);
  await primary.client().kv.put("lock", "", { lease });
  await primary.stop();
  const startMs = performance.now();
  const client = (await server(flags)).client();
  await expect.poll(async () => (await client.standby.status()).memberRole).toBe("primary");
  return { client, startMs };
}

const locks = async (client: QuorateClient): Promise<bigint> => (await client.kv.get("lock")).count;

test("a lease outlasts a fence that is longer than its TTL, and expires afterwards", async () => {
  const { client, startMs } = await restartedWithLease();
  await expect.poll(() => locks(client)).toBe(0n);
  expect(performance.now() - startMs).toBeGreaterThan(standbyLimits.fenceMsMax + 2_000);
});
