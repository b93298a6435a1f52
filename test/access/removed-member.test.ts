/** A member may read all data. If this fails, a host keeps that right after an operator has taken it away. */
import { cp } from "node:fs/promises";
import { expect, test } from "vitest";
import { type Member, planMembers } from "../advice/members.js";
import { advised, ask, type } from "../support/manual/advice.js";

/** Returns the command that the member prints. */
async function staysOut(member: Member): Promise<readonly string[]> {
  await expect.poll(member.logged).toContain("it stays out");
  const { command } = await advised(member.why, "or admit it again: quorate …");
  await expect
    .poll(() => ask(["quorate", "get", "key", "--consistency=s"], member.url))
    .toContain("it stays out");
  return command;
}

test("a removed member stays out, with its data, at another URL and empty, until it is added again", async () => {
  const { all, bootstrap } = await planMembers("auto");
  const [m0, m1, m2, moved] = all;
  await bootstrap();
  await m0.type("member remove m2");
  await m0.put("later");
  await staysOut(m2);
  await expect.poll(m1.why).toContain("m2 waits to join: it stays out");

  await m2.stop();
  await cp(m2.dataDir, moved.dataDir, { recursive: true });
  await m2.wipe();
  await Promise.all([m0.start(), m1.start(), m2.start(), moved.start()]);
  await staysOut(moved);
  await type(await staysOut(m2));
  await m2.serves("later");
});

test("a replaced member takes no free place, and returns with its old data once it is added again", async () => {
  const { all, bootstrap } = await planMembers("auto");
  const [m0, , m2, successor] = all;
  await bootstrap();
  await m2.stop();
  await m0.type(`member replace m2 --peer-urls=${successor.peerUrl}`);
  await successor.start();
  await expect.poll(() => m0.type("member list")).not.toContain(m2.peerUrl);
  await m0.type("member scale 5");
  await m0.put("later");
  await m2.start();
  await type(await staysOut(m2));
  await m2.serves("later");
});
