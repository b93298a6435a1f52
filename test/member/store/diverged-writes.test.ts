/** If this fails, a cluster that loses a split brain discards a delete or a user without a trace. */
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { caughtUp, siteBehindLink } from "../../extensions/standby/sites.js";

test("the file has the whole difference after a compaction, and the status counts what it has", async () => {
  const primary = await siteBehindLink();
  const standby = await siteBehindLink({ standbyOf: [primary.url] });
  const [loser, winner] = [primary.local, standby.local];
  for (const key of ["deleted", "deleted before", "kept", "changed there"]) await loser.kv.put(key, "1");
  await loser.kv.delete("deleted before");
  await caughtUp(loser, winner);
  for (const { link } of [primary, standby]) link.pause();
  await winner.standby.promote({ afterLastWrite: false });
  await winner.kv.put("only there", "1");
  await winner.kv.compact((await winner.kv.put("changed there", "2")).header!.revision, { physical: true });

  await loser.kv.delete("changed there");
  await loser.kv.delete("deleted");
  await loser.auth.userAdd("ann", { noPassword: true });
  await loser.kv.put("order", "open");
  await loser.kv.compact((await loser.kv.put("order", "paid")).header!.revision, { physical: true });
  await loser.kv.delete("kept");
  for (const { link } of [primary, standby]) link.resume();
  await loser.standby.begin([standby.url]);
  await caughtUp(winner, loser);

  const { givenUp } = await loser.standby.status();
  const lines = readFileSync(givenUp!.file, "utf8").trim().split("\n");
  expect(lines.map((line) => JSON.parse(line))).toMatchObject([
    { compactedRevision: 10, differentUsers: ["ann"] },
    { revision: null, type: "delete", key: "changed there" },
    { revision: null, type: "delete", key: "deleted" },
    { revision: 10, type: "put", key: "order", value: "paid" },
    { revision: 11, type: "delete", key: "kept" },
  ]);
  expect(givenUp!.count).toBe(4n);
});
