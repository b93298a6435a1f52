/** A second standby whose flag names the former primary. If this fails, it discards the data of the present one, or never gets them. */
import { expect, test } from "vitest";
import { lastingSite, replicated, server, startSites } from "./sites.js";

test("a second standby leaves the demoted primary when it is told to, and does not return to it", async () => {
  const { first, standby: promoted } = await startSites();
  const flags = { ...(await lastingSite()), standbyOf: [first.endpoint] };
  const second = await server(flags);
  await replicated(first.client(), second.endpoint);
  await promoted.client().standby.promote({ afterLastWrite: true });
  await promoted.client().kv.put("new", "1");
  await second.client().standby.begin([promoted.endpoint]);
  await replicated(promoted.client(), second.endpoint);

  await promoted.stop();
  const { standby, kv } = second.client();
  await expect.poll(async () => (await standby.status()).problem).toContain("is a former primary");
  expect((await standby.status()).others).toEqual([promoted.endpoint]);
  expect((await kv.get("new", { serializable: true })).count).toBe(1n);
});
