/** The last write before a failover borders on the gap in the revisions. */
import { expect, test } from "vitest";
import { compare, put } from "../../../src/client/index.js";
import { Mutex, openSession } from "../../../src/client/recipes/index.js";
import { caughtUp, clientOf, startSites } from "../../extensions/standby/sites.js";

test("after a failover, comparisons with the last write are arithmetic, and its lock is released", async () => {
  const { first, standby } = await startSites();
  const client = clientOf([first.endpoint, standby.endpoint]);
  const held = await new Mutex(await openSession(client), "job").lock();
  await caughtUp(first.client(), standby.client());
  await first.stop();
  await standby.client().standby.promote();
  const isUnchanged = compare(held.key, "mod", "<", held.fencingRevision + 1n);
  expect((await client.txn().if(isUnchanged).commit()).succeeded).toBe(true);
  expect((await client.txn().if(isUnchanged).then(put("k", "")).commit()).succeeded).toBe(true);
  await held.unlock();
  expect((await client.kv.get(held.key)).count).toBe(0n);
});
