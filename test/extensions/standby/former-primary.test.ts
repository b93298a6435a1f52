/** A second standby whose flag names the former primary. If this fails, it discards the data of the present one, or never gets them. */
import { expect, test } from "vitest";
import { longTest } from "../../support/vitest/long-test.js";
import { lastingSite, replicated, server, splitBrain, startSites } from "./sites.js";

test("a second standby leaves the demoted primary after 'standby follow', and does not return to it", async () => {
  const { first, standby: promoted } = await startSites();
  const flags = { ...(await lastingSite()), standbyOf: [first.endpoint] };
  const second = await server(flags);
  await replicated(first.client(), second.endpoint);
  await promoted.client().standby.promote({ afterLastWrite: true });
  await promoted.client().kv.put("new", "1");
  await second.client().standby.begin([promoted.endpoint]);
  await replicated(promoted.client(), second.endpoint);

  await second.stop();
  await promoted.stop();
  const { standby, kv } = (await server(flags)).client();
  await expect.poll(async () => (await standby.status()).problem).toContain("is a former primary");
  expect((await standby.status()).others).toEqual([promoted.endpoint]);
  expect((await kv.get("new", { serializable: true })).count).toBe(1n);
});

longTest(
  "a second standby leaves a primary that still accepts writes, and returns when its flag is the later choice",
  async () => {
    const { a, b } = await splitBrain();
    const flags = { ...(await lastingSite()), standbyOf: [a.endpoint] };
    const second = await server(flags);
    await replicated(a.local, second.endpoint);
    await b.local.kv.put("at", "b");
    await second.client().standby.begin([b.endpoint]);
    await replicated(b.local, second.endpoint);
    expect((await second.client().standby.status()).others).not.toContain(a.endpoint);

    await second.stop();
    await b.site.stop();
    const { listenClientUrls: moved } = await lastingSite();
    const primary = await server({ ...b.flags, listenClientUrls: moved, advertiseClientUrls: moved });
    await primary.client().kv.put("at", "moved");
    await server({ ...flags, standbyOf: [moved] });
    await replicated(primary.client(), second.endpoint);
  },
);
