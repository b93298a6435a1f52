/** If these fail, a command that `why` prints at one of two sites is refused, or leaves no primary with a standby. */
import { expect, test } from "vitest";
import type { TestServer } from "../../src/embedded/testing.js";
import {
  caughtUp,
  lastingSite,
  outcomeOfPut,
  server,
  startSites,
  typed,
} from "../extensions/standby/sites.js";
import { advised, type, whyAt } from "../support/manual/advice.js";
import { longTest } from "../support/vitest/long-test.js";

const why = (site: TestServer) => () => whyAt(site.endpoint);
const accepts = (site: TestServer) => expect.poll(() => outcomeOfPut(site.client())).toBe("accepted");

test("a standby is promoted after the loss of its primary", async () => {
  const { first, standby } = await startSites();
  await first.stop();
  await type((await advised(why(standby), "If that cluster is gone, fail over")).command, standby.endpoint);
  await accepts(standby);
});

test("a demoted site follows its successor, whichever of them advises it", async () => {
  const { first: a, standby: b } = await startSites();
  await b.client().standby.promote({ afterLastWrite: true });
  const follow = await advised(why(a), "To make this one its standby");
  const refusal = await advised(await typed(a, "standby", "resume"), "to make this one its standby");
  expect(refusal.command).toEqual(follow.command);
  await type(follow.command, a.endpoint);
  await caughtUp(b.client(), a.client());

  await a.client().standby.promote({ afterLastWrite: true });
  const { command, text } = await advised(why(a), "quorate standby follow … --endpoints=…");
  const status = await advised(text, "Look at it and at the network between both sites");
  expect(await type(status.command)).toContain("handed over");
  await type(command);
  await caughtUp(a.client(), b.client());
});

test("an interrupted switchover is undone, or completed", async () => {
  const { first, standby } = await startSites();
  await first.client().standby.handOver([standby.endpoint]);
  await type((await advised(why(first), "If that cluster was not promoted")).command, first.endpoint);
  await accepts(first);
  await caughtUp(first.client(), standby.client());

  await first.client().standby.handOver([standby.endpoint]);
  const { command } = await advised(why(standby), "complete the switchover with");
  await type(command, standby.endpoint);
  await accepts(standby);
});

longTest("a second standby follows the successor of its primary", async () => {
  const { first, standby } = await startSites();
  const third = await server({ standbyOf: [first.endpoint] });
  await caughtUp(first.client(), third.client());
  await standby.client().standby.promote({ afterLastWrite: true });
  const { command } = await advised(why(third), "and gets no writes until");
  const refusal = await typed(third, "standby", "promote", "--after-last-write");
  expect((await advised(refusal, "to replicate that one")).command).toEqual([...command, standby.endpoint]);
  await type([...command, standby.endpoint], third.endpoint);
  await caughtUp(standby.client(), third.client());
});

test("the same quota at both sites ends the warning", async () => {
  const [primary, flags] = [await server(), await lastingSite()];
  const small = await server({ ...flags, standbyOf: [primary.endpoint], quotaBackendBytes: 50_000 });
  await primary.client().kv.put("large", crypto.getRandomValues(new Uint8Array(60_000)));
  await advised(why(small), "Give both sites the same --quota-backend-bytes");
  await small.stop();
  const standby = await server({ ...flags, standbyOf: [primary.endpoint] });
  await caughtUp(primary.client(), standby.client());
  await standby.client().standby.promote({ afterLastWrite: true });
  await accepts(standby);
});

longTest("a standby of backups that another cluster has replaced serves its own data", async () => {
  const backupDir = (await lastingSite()).dataDir!;
  const lost = await server({ backupDir });
  await lost.client().kv.put("key", "old");
  const standby = await server({ standbyOf: [backupDir] });
  await expect.poll(() => typed(standby, "get", "key", "--consistency=s")).toBe("key\nold\n");
  await lost.stop();
  const empty = await lastingSite();
  await (await server(empty)).stop();
  await server({ ...empty, backupDir });
  await type(
    (await advised(why(standby), "to serve them: quorate standby promote")).command,
    standby.endpoint,
  );
  await accepts(standby);
  expect(await typed(standby, "get", "key")).toBe("key\nold\n");
});
