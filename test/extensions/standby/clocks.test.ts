/** A standby whose clock is wrong. If this fails, operators believe that a failover loses less than it does. */
import { expect, onTestFinished, test } from "vitest";
import { silentLogger } from "../../../src/base/logger.js";
import { quietClock } from "../../../src/embedded/quiet-clock.js";
import { embedMember } from "../../../src/server/embed.js";
import { clientOf, lastingSite, replicated, server, typed } from "./sites.js";

async function sitesWith(aheadMs: number) {
  const primary = await server();
  const { dataDir = "", listenClientUrls: endpoint } = await lastingSite();
  const standby = await embedMember(
    {
      "data-dir": dataDir,
      "listen-client-urls": endpoint,
      "advertise-client-urls": endpoint,
      "standby-of": primary.endpoint,
    },
    {
      clock: { ...quietClock, nowMs: () => Date.now() + aheadMs },
      ...{ logger: silentLogger, holdsProcess: false, alone: true, guardsMemory: false },
      turned: () => {},
      reach: (connect) => connect,
    },
  );
  onTestFinished(() => standby.abort());
  await replicated(primary.client(), endpoint);
  return { primary, endpoint, b: clientOf([endpoint]) };
}

test("with a late clock, both sites report it, and the age still grows when the primary is lost", async () => {
  const { primary, endpoint, b } = await sitesWith(-600_000);
  await expect.poll(() => typed(primary, "why")).toContain("600 s behind");
  await expect.poll(() => typed({ endpoint }, "why")).toContain("600 s ahead");
  await primary.stop();
  await expect.poll(async () => (await b.standby.status()).ageMs).toBeGreaterThan(1_500n);
});

test("an early clock does not prevent a switchover", async () => {
  const { b } = await sitesWith(600_000);
  await expect.poll(async () => (await b.standby.status()).ageMs).toBeLessThan(2_000n);
  expect(await b.standby.promote({ afterLastWrite: true })).toMatchObject({ wasPromoted: false });
});
