/** If these fail, the operator of a self-managed cluster without a quorum is sent in a circle, or to a command that is refused. */
import { cp, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { intactLineage } from "../../src/server/data-dir/lineage-file.js";
import { advised, ask, type } from "../support/manual/advice.js";
import { freePorts } from "../support/network/ports.js";
import { longTest } from "../support/vitest/long-test.js";
import { listOf, type Member, planMembers, start, stop } from "./members.js";

longTest(
  "a member that was restored alone names the command that forces it, and the empty ones join",
  async () => {
    const { all, initial, snapshot } = await planMembers("auto");
    const [m0, m1] = all;
    await m0.restore(await snapshot("saved"));
    await start(...initial);
    const why = await advised(m1.why, '"quorate why" at a survivor');
    expect(why.text).toContain("there are data at m0");
    const force = await advised(() => ask(why.command, m0.url), "quorate member force …", " --endpoints=…");
    await type(force.command);
    for (const member of initial) await member.serves("saved");
  },
);

test("with passwords, the log of a restored member has the command, which only root may run", async () => {
  const { all, initial, snapshot } = await planMembers("auto");
  const [m0, m1] = all;
  await m0.restore(await snapshot("saved", ["user add root:pw", "auth enable"]));
  await start(...initial);
  await advised(m1.why, "Its log has it too");
  const { flags } = await advised(m0.logged, "(add --user root");
  const { command } = await advised(m0.logged, "quorate member force …");
  await expect(type(command)).rejects.toThrow("user name is empty");
  await expect(type([...command, ...flags, "root:wrong"])).rejects.toThrow("authentication failed");
  await type([...command, ...flags, "root:pw"]);
  await m0.serves("saved", "--user=root:pw");
  await advised(m1.why, '"member repair" and "member add" work without one');
  await m0.type(`member add m1 --learner --auto-promote --peer-urls=${m1.peerUrl} --user=root:pw`);
  await m1.serves("saved", "--user=root:pw");
});

test("with --root-password-file, nobody forces a restored member whose backup has no root", async () => {
  const { all, path, snapshot } = await planMembers("auto");
  const [m0] = all;
  await m0.restore(await snapshot("saved"));
  await writeFile(path("password"), "pw");
  const flags = [`--root-password-file=${path("password")}`, "--bcrypt-cost=4"];
  await m0.start(...flags);
  const { command } = await advised(m0.logged, "quorate member force …");
  await expect.poll(m0.why).toContain("member force");
  const refusal = await ask(command);
  expect(refusal).toContain("restart this member once with --force-new-cluster");
  await m0.start(...flags, "--force-new-cluster");
  await m0.serves("saved", "--user=root:pw");
});

longTest("a member that was restored beside a cluster with data is not forced", async () => {
  const { all, bootstrap, snapshot } = await planMembers("auto");
  const [m0, m1] = all;
  await bootstrap();
  await m0.restore(await snapshot("saved"));
  await m0.start();
  await expect.poll(m0.why).toContain("m0 is not in the cluster");
  const repair = await advised(m1.why, "rebuild it: quorate member repair …", "Look at its --data-dir");
  expect(await m0.why()).not.toContain("member force");
  const { dataId } = intactLineage(join(m0.dataDir, "member"))!;
  await expect(m0.type(`member force ${dataId}`)).rejects.toThrow("has not received the data");
  await type(repair.command, m1.url);
  await m0.serves("old");
});

longTest(
  "a survivor with a new client URL names that one, and is forced after the flag was ignored",
  async () => {
    const { all, bootstrap } = await planMembers("auto");
    const [m0, m1, m2] = all;
    await bootstrap();
    await stop(m0, m2);
    // A round that times out on an overloaded host would count as silence.
    await m0.start("--force-new-cluster", "--election-timeout=10000");
    const why = await advised(m0.logged, 'If the quorum is lost, "quorate why"');
    await m1.stop();
    const moved = m2.url;
    await m0.start(`--listen-client-urls=${moved}`);
    const force = await advised(() => ask(why.command, moved), "quorate member force …");
    await type(force.command);
    await expect.poll(() => ask(["quorate", "get", "key"], moved)).toBe("key\nold\n");
  },
);

longTest(
  "a removed member is told to force nothing, and joins a new cluster once its data are named",
  async () => {
    const { all, initial, bootstrap } = await planMembers("auto");
    const [m0, m1, m2] = all;
    await bootstrap();
    await m0.type("member scale 1");
    await expect.poll(m2.why).toContain("it was removed");
    await Promise.all([m0.wipe(), m1.wipe()]);
    await start(m0, m1);
    const why = await advised(m0.why, 'Run "quorate why" there');
    expect(why.text).toContain("there are data at m2");
    const there = await advised(() => ask(why.command, m2.url), "no member of its cluster answers");
    expect(there.text).not.toContain("force");
    const discard = await advised(there.text, "--discard-data=…");
    await m2.start(...discard.flags);
    for (const member of initial) await member.serves("");
  },
);

test("a removed member beside a cluster of its successors joins it once its data are named", async () => {
  const { all, bootstrap } = await planMembers("auto", 1);
  const [m0, m1] = all;
  await bootstrap();
  await m0.type(`member add m1 --learner --peer-urls=${m1.peerUrl}`);
  await m1.start();
  await expect.poll(() => m0.type("member list")).toContain(m1.url);
  await m0.type("member remove m1");
  await expect.poll(m1.why).toContain("it stays out");
  await m0.wipe();
  await m0.start(`--initial-cluster=${listOf(m0)}`);
  await m0.put("new");
  const { text } = await advised(m1.why, "the cluster of … is not shown to be its own");
  await m1.start(...(await advised(text, "--discard-data=…")).flags);
  const full = await advised(m1.why, 'see "quorate member scale"');
  expect(await type([...full.command, "--help"], m0.url)).toContain("Sets the number of voters");
});

longTest(
  "a member with authentication joins a forced cluster without it once its data are named",
  async () => {
    const { all, bootstrap } = await planMembers("auto");
    const [m0, m1, m2] = all;
    await bootstrap("--bcrypt-cost=4");
    await m0.stop();
    await m1.put("later");
    for (const line of ["user add root:pw", "auth enable"]) await m1.type(line);
    await m2.serves("later", "--user=root:pw");
    await stop(m1, m2);
    await m0.start();
    await type((await advised(m0.why, "quorate member force …")).command);
    await m0.serves("old");
    await m2.start();
    const { text } = await advised(m2.why, "Anybody may have forced it");
    await m2.start(...(await advised(text, "--discard-data=…")).flags);
    await m2.serves("old");
  },
);

/** A self-managed cluster, stopped. `moved` starts a member with the peer URL that all have got since. */
async function movedCluster() {
  const { initial, all, bootstrap } = await planMembers("auto");
  await bootstrap();
  await stop(...initial);
  const urls = (await freePorts(3)).map((port) => `http://127.0.0.1:${port}`);
  const list = `--initial-cluster=${initial.map(({ name }, at) => `${name}=${urls[at]}`).join()}`;
  const moved = (member: Member, ...flags: readonly string[]) =>
    member.start(`--listen-peer-urls=${urls[initial.indexOf(member)]}`, list, ...flags);
  return { all, initial, urls, moved };
}

test("after all members have moved, the forced member has its new peer URL, and is rebuilt like the others", async () => {
  const { all, initial, urls, moved } = await movedCluster();
  const [m0, m1, m2] = all;
  await moved(m0);
  await type((await advised(m0.why, "quorate member force …")).command);
  await m0.serves("old");
  expect(await m0.type("member list")).toContain(urls[0]);
  for (const member of [m1, m2]) await moved(member);
  for (const member of initial) await member.serves("old");
  await m0.wipe();
  await moved(m0);
  await m0.serves("old");
});

test("--force-new-cluster keeps the stored peer URL as in etcd, and why names the command that replaces it", async () => {
  const { all, urls, moved } = await movedCluster();
  const [m0] = all;
  await moved(m0, "--force-new-cluster");
  const update = await advised(m0.why, "store the one that they have: quorate member update …");
  expect(update.text).toContain(`the flags of m0 lack its stored peer URL ${m0.peerUrl}`);
  await type(update.command, m0.url);
  expect(await m0.type("member list")).toContain(urls[0]);
  await expect.poll(m0.why).not.toContain("stored peer URL");
});

test("a forgotten --force-new-cluster loses no write beside a quorum, and forces once the others are stopped", async () => {
  const { all, bootstrap } = await planMembers("new");
  const [m0, m1, m2] = all;
  await bootstrap();
  await m0.stop();
  await m1.put("acknowledged");
  // A round that times out on an overloaded host would count as silence.
  const flags = ["--force-new-cluster", "--election-timeout=10000"];
  await m0.start(...flags);
  const { text } = await advised(m0.logged, "remove --force-new-cluster now");
  expect(text).toContain("a quorum or newer data: m1, m2");
  await m0.start();
  await m0.serves("acknowledged");

  await stop(m1, m2);
  await m0.start(...flags);
  await m0.serves("acknowledged");
});

/** Adds the last of these members to the cluster of the first, and starts it empty. */
async function grow(members: readonly Member[], ...flags: readonly string[]): Promise<void> {
  const added = members.at(-1)!;
  await members[0]!.type(`member add ${added.name} --peer-urls=${added.peerUrl}`);
  await added.wipe();
  await added.start("--initial-cluster-state=existing", `--initial-cluster=${listOf(...members)}`, ...flags);
  await added.put(added.name);
}

/** A round that times out on an overloaded host would count as silence. */
const patientForce = ["--force-new-cluster", "--election-timeout=5000", "--heartbeat-interval=500"];

test("a --force-new-cluster that has stayed removes none of three after a power failure, and can be given again", async () => {
  const { all } = await planMembers("new", 1);
  const [m0, m1, m2] = all;
  await m0.start("--force-new-cluster");
  await m0.put("before");
  // A member that never starts has no writes, and the flag is the way out.
  await m0.type(`member add m1 --peer-urls=${m1.peerUrl}`);
  await m0.start("--force-new-cluster");
  await m0.serves("before");

  await grow([m0, m1]);
  await grow([m0, m1, m2]);
  await m0.stop();
  await m1.put("missed");
  await stop(m1, m2);
  await m0.start("--force-new-cluster");
  await expect
    .poll(m0.why)
    .toMatch(/m0 is ignoring --force-new-cluster.*\n.*once without it, and then with it/);
  await m1.start();
  await m0.serves("missed");

  await stop(m0, m1);
  await m0.start();
  await expect.poll(() => m0.type("member list --consistency=s").catch(String)).toContain("m1");
  expect(await m0.why()).not.toContain("ignoring");
  await m0.start("--force-new-cluster");
  await m0.put("alone");
});

test("a flag that stays at both of two members forces neither", async () => {
  const { all } = await planMembers("new", 1);
  const [m0, m1] = all;
  await m0.start("--force-new-cluster");
  await m0.put("before");
  await grow([m0, m1], "--force-new-cluster");
  await m0.start(...patientForce);
  await expect.poll(m0.why).toContain("m0 is ignoring --force-new-cluster");
  await m1.put("acknowledged");

  await stop(m0, m1);
  await m1.start("--force-new-cluster");
  await expect.poll(m1.why).toContain("m1 is ignoring --force-new-cluster");
  await m1.stop();
  await m0.start("--force-new-cluster");
  await expect.poll(m0.why).toContain("m0 is ignoring --force-new-cluster");
  await m1.start();
  await m0.serves("acknowledged");
});

test("--force-new-cluster works beside a quorum on old volumes, whose log has diverged", async () => {
  const { all, bootstrap } = await planMembers("new");
  const [m0, m1, m2] = all;
  await bootstrap();
  // m0 keeps leading, so the logs diverge in the middle of a term, whose end only the Raft log has.
  const [id] = /\w+(?=, started, m0)/.exec(await m0.type("member list"))!;
  await type(
    ["quorate", "move-leader", id],
    all
      .slice(0, 3)
      .map(({ url }) => url)
      .join(),
  );
  await m0.put("older");
  await m1.serves("older");
  await stop(m1, m2);
  await cp(m1.dataDir, `${m1.dataDir}.old`, { recursive: true });
  await m1.start();
  await m0.put("newer");
  await stop(m0, m1);
  await m1.wipe();
  await rename(`${m1.dataDir}.old`, m1.dataDir);
  await start(m1, m2);
  await m1.put("diverged");
  await m0.start("--force-new-cluster", "--election-timeout=10000");
  await m0.serves("newer");
});
