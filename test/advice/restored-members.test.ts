/** If these fail, a restore gives a member, a user or a right back to somebody from whom an operator had taken it. */
import { readdir } from "node:fs/promises";
import { expect, test } from "vitest";
import { advised, ask, type } from "../support/manual/advice.js";
import { longTest } from "../support/vitest/long-test.js";
import { listOf, type Member, planMembers, start } from "./members.js";

const namesAt = async (member: Member, ...flags: readonly string[]) =>
  (await member.type(["member list", ...flags].join(" "))).match(/(?<=, )m\d/g)?.sort();

test("--restore-from leaves out a removed initial member, and the users and rights that the archived log takes away", async () => {
  const { all, path, bootstrap } = await planMembers("auto", 2);
  const [m0, m1] = all;
  const flags = [`--backup-dir=${path("backups")}`, "--bcrypt-cost=4"];
  await bootstrap(...flags);
  const given = ["root:pw", "gone:pw", "kept:pw"].map((user) => `user add ${user}`);
  given.push("role add reader", "role grant-permission reader read key", "user grant-role kept reader");
  for (const line of given) await m0.type(line);
  await expect.poll(async () => (await readdir(path("backups"))).join()).toMatch(/\.db(,|$)/);
  for (const line of ["member remove m1", "user delete gone", "role revoke-permission reader key"])
    await m0.type(line);
  await m0.put("last");
  await expect
    .poll(() => ask(["quorate", "export", "key", `--from=${path("backups")}`], m0.url))
    .toContain("last");

  await Promise.all([m0.wipe(), m1.wipe()]);
  const restore = `--restore-from=${path("backups")}`;
  await m1.start(restore, `--initial-cluster=${listOf(m1)}`);
  const byHand = await advised(m1.why, "If all were removed, list the present members in --initial-cluster");
  expect(byHand.command).toEqual(["quorate", "snapshot", "restore"]);
  await m1.wipe();
  await Promise.all([m0.start(restore), m1.start(restore)]);
  await m0.serves("last");
  await expect.poll(m1.why).toContain("it stays out");
  expect(await namesAt(m0)).toEqual(["m0"]);
  expect(await m0.type("user list")).toBe("kept\nroot\n");
  expect(await m0.type("role get reader")).not.toContain("key");
  await m0.type(`member add m1 --learner --auto-promote --peer-urls=${m1.peerUrl}`);
  await m1.serves("last");
});

test("after snapshot restore, a replaced member stays out, also if the list names it, unless it is restored too", async () => {
  const { all, path, bootstrap } = await planMembers("auto");
  const [m0, m1, m2, m3] = all;
  await bootstrap();
  await m3.start();
  await m0.type(`member replace m2 --peer-urls=${m3.peerUrl}`);
  await expect.poll(() => namesAt(m0)).toEqual(["m0", "m1", "m3"]);
  await m0.type(`snapshot save ${path("file.db")}`);
  await Promise.all([m1, m2, m3].map((member) => member.wipe()));

  await m0.restore(path("file.db"), `--initial-cluster=${listOf(m0)}`);
  await start(m0, m2);
  await expect.poll(m2.why).toContain("it stays out");
  await m2.stop();

  for (const member of [m0, m1]) await member.restore(path("file.db"));
  await start(m0, m1, m2);
  const { command } = await advised(m2.why, "but an operator had removed it before");
  await type(command);
  await m2.serves("old");

  await Promise.all([m0, m1, m2].map((member) => member.restore(path("file.db"))));
  await start(m0, m2);
  await m2.serves("old");
});

longTest("--restore-from keeps a smaller size, and a forced cluster keeps a removal", async () => {
  const { all, initial, path, bootstrap } = await planMembers("auto");
  const [m0, m1, m2] = all;
  await bootstrap();
  await m0.type("member scale 1");
  await expect.poll(() => namesAt(m0)).toEqual(["m0"]);
  await m0.type(`snapshot save ${path("file.db")}`);
  await Promise.all(initial.map((member) => member.wipe()));
  await Promise.all(initial.map((member) => member.start(`--restore-from=${path("file.db")}`)));
  await m0.serves("old");
  await expect.poll(() => namesAt(m0)).toEqual(["m0"]);

  await m0.type("member scale 3");
  for (const member of initial) await member.serves("old");
  await m0.type("member remove m2");
  await Promise.all([m1.wipe(), m2.wipe()]);
  await m0.start("--force-new-cluster");
  await m0.put("forced");
  await start(m1, m2);
  await m1.serves("forced");
  await expect.poll(m2.why).toContain("it stays out");
});
