/** If these fail, `why` gives advice about the members of a running cluster that does not help. */
import { cp, rename } from "node:fs/promises";
import { expect, test } from "vitest";
import { advised, ask, type } from "../support/manual/advice.js";
import { printedFlags } from "../support/manual/advised-commands.js";
import { longTest } from "../support/vitest/long-test.js";
import { listOf, type Member, planMembers, start, stop } from "./members.js";

longTest(
  "an unstarted member starts with the printed flags, and an old volume of the only voter joins again",
  async () => {
    const { all, bootstrap } = await planMembers("new", 1);
    const [m0, m1, m2] = all;
    await bootstrap();
    for (const member of [m1, m2]) {
      const printed = await m0.type(
        `member add ${member.name} --learner --auto-promote --peer-urls=${member.peerUrl}`,
      );
      await advised(m0.why, "Start it with the flags that `member add` has printed");
      await member.start(...printedFlags([printed]));
      await member.serves("old");
    }
    await m0.wipe();
    await m0.start();
    const why = await advised(m0.why, 'run "quorate why" at the caller');
    const atCaller = () => ask(why.command, m1.url);
    const { flags } = await advised(
      atCaller,
      "--discard-data=…",
      " --initial-cluster=…",
      " --initial-cluster-state=existing",
    );
    await m0.start(...flags);
    const repair = await advised(m0.logged, 'run "etcdctl member repair …" at another member');
    await expect.poll(m1.why).not.toContain("another cluster");
    await m0.repairBy(repair.command, m1, ...flags);
    await m0.serves("old");
  },
);

longTest(
  "a self-managed cluster reports a wrong size, a member with other flags, and a list that is too short",
  async () => {
    const { all, bootstrap } = await planMembers("auto", 1);
    const [m0, m1, m2] = all;
    await bootstrap();
    const list = `--initial-cluster=${listOf(m0, m1, m2)}`;
    await advised(
      await m0.type("member scale 3").catch(String),
      "first start missing initial members, or restart",
    );
    await m0.start(list);
    await m0.serves("old");
    await m0.type("member scale 3");
    const { command } = await advised(m0.why, "or change the size: quorate member scale N");
    await type(command.with(-1, "1"), m0.url);
    await expect.poll(m0.why).not.toContain("The cluster's size");

    await m0.type("member scale 3");
    await Promise.all([m1.start(list), m2.start(list, "--initial-cluster-token=other")]);
    await advised(m2.why, "its --initial-cluster-token differs from the leader's");
    await m2.start(list);
    for (const member of [m1, m2]) await member.serves("old");

    await Promise.all([m0.start(), m1.start(`--initial-cluster=${listOf(m1)}`)]);
    await advised(m0.why, "A quorum of the members is not in --initial-cluster");
    await advised(m0.why, "the members one at a time, with an --initial-cluster that lists");
    for (const member of [m0, m1]) await member.start(list);
    await m2.start(list, "--initial-cluster-state=existing");
    const auto = await advised(
      m0.why,
      "Give all members --initial-cluster-state=auto",
      "runs without --initial-cluster-state=auto",
    );
    await m2.start(list, auto.flags[0]!);
    await expect.poll(m0.why).toMatch(/^Auto-compaction is off at m0, m1, m2/);
  },
);

longTest("the second damaged member within an hour is rebuilt with the printed command", async () => {
  const { all, bootstrap } = await planMembers("auto");
  const [m0, m1, m2] = all;
  await bootstrap();
  await m1.startDamaged();
  await m1.serves("old");
  await m2.startDamaged();
  await type((await advised(m2.why, 'or run "quorate member repair …"')).command, m0.url);
  await m2.serves("old");
});

longTest(
  "a member on a volume from before the others joined can be saved, and serves once they are stopped",
  async () => {
    const { all, bootstrap, path } = await planMembers("auto", 1);
    const [m0, m1, m2] = all;
    await bootstrap();
    await m0.stop();
    await cp(m0.dataDir, path("old"), { recursive: true });
    const list = `--initial-cluster=${listOf(m0, m1, m2)}`;
    for (const member of [m0, m1, m2]) await member.start(list);
    await m0.serves("old");
    await m0.type("member scale 3");
    for (const member of [m1, m2]) await member.serves("old");
    await m0.wipe();
    await m1.put("new");
    await rename(path("old"), m0.dataDir);
    await m0.start(list);
    const why = await advised(() => ask(["quorate", "get", "key"], m0.url), "on a later member list; see");
    await advised(() => ask(why.command, m0.url), '"snapshot save" still works there');
    await m0.type(`snapshot save ${path("old.db")}`);
    await stop(m1, m2);
    await m0.start(list);
    await m0.serves("old");
  },
);

longTest(
  "a survivor beside a second bootstrap, and then self-managed, is forced with its own command",
  async () => {
    const { all, bootstrap } = await planMembers("new");
    const [m0, m1, m2] = all;
    await bootstrap();
    await Promise.all([m0.wipe(), m1.wipe(), m2.stop()]);
    await start(m0, m1);
    await m0.put("new");
    const auto = "--initial-cluster-state=auto";
    await m2.start(auto);
    const why = await advised(
      () => ask(["quorate", "get", "key"], m0.url),
      "has the data of an earlier cluster; see",
    );
    await m2.stop();
    await Promise.all([m0.start(auto), m1.start(auto)]);
    await advised(() => ask(why.command, m0.url), 'run the command that "quorate why" prints at …');
    await m2.start(auto);
    await expect.poll(m2.why).toContain("m2 has the data of an earlier cluster");
    await type((await advised(m2.why, "quorate member force …")).command);
    await m2.serves("old");
  },
);

longTest("the volume of an earlier self-managed cluster is forced to serve as a separate one", async () => {
  const { all, initial, bootstrap, path } = await planMembers("auto");
  const [m0, , m2] = all;
  await bootstrap();
  await stop(...initial);
  await rename(m2.dataDir, path("old"));
  for (const member of initial) await member.wipe();
  await bootstrap();
  await m2.wipe();
  await m0.put("new");
  await rename(path("old"), m2.dataDir);
  await m2.start();
  const why = await advised(m0.logged, "a peer runs in another cluster; see");
  await expect.poll(m2.why).toContain("To serve them as a separate cluster");
  await type((await advised(() => ask(why.command, m0.url), "quorate member force …")).command);
  await m2.serves("old");
  await m0.serves("new");
});

test("each kind of the alarm CORRUPT ends with the printed commands", async () => {
  const { all, bootstrap } = await planMembers("new");
  const [m0, m1, m2] = all;
  await bootstrap();
  /** test/end-to-end/corruption.test.ts shows that wrong data raise it, and repairs a running process. */
  const raise = async (member?: Member): Promise<void> => {
    const status = await member?.type("endpoint status -w fields");
    const memberID = status ? /"MemberID" : (\d+)/.exec(status)![1] : "0";
    const body = JSON.stringify({ action: "ACTIVATE", alarm: "CORRUPT", memberID });
    await fetch(`${m0.url}/v3/maintenance/alarm`, { method: "POST", body });
    await expect(m0.type("put key refused")).rejects.toThrow("corrupt cluster");
  };
  await raise(m2);
  const repair = await advised(m0.why, "Rebuild it from the others");
  const logged = await advised(m0.logged, '"etcdctl member repair …"');
  expect(logged.command.slice(1)).toEqual(repair.command.slice(1));
  await m2.wipe();
  await m2.repairBy(repair.command, m0);
  await m2.put("repaired");

  await raise();
  const compare = await advised(m0.why, "Compare them");
  expect((await advised(m0.logged, "compare them with")).command.slice(1)).toEqual(compare.command.slice(1));
  expect(await type(compare.command, m0.url)).toContain(m2.url);
  const each = await advised(compare.text, "rebuild each other one");
  await m1.wipe();
  await m1.repairBy(each.command.with(-1, "m1"), m0);
  await type((await advised(compare.text, "Then end the alarm")).command, m0.url);
  await m1.put("compared");

  await raise(m2);
  await m0.type("member remove m2");
  await type((await advised(m0.why, "until you end its alarm")).command, m0.url);
  await m0.put("removed");
});

test("a copy of a member becomes a separate cluster", async () => {
  const { all, bootstrap } = await planMembers("auto");
  const [m0, m1, , copy] = all;
  await bootstrap();
  await m0.stop();
  await cp(m0.dataDir, copy.dataDir, { recursive: true });
  await m0.start();
  await m0.serves("old");
  await copy.start();
  const { flags } = await advised(m1.why, "To run it as a separate cluster, restart it with");
  const why = await advised(
    () => ask(["quorate", "get", "key"], copy.url),
    "a member that runs elsewhere; see",
  );
  await expect.poll(() => ask(why.command, copy.url)).toContain("Stop the copy");
  await copy.start(flags[0]!);
  const alone = await advised(copy.why, "give it a peer URL of its own, and list only itself in");
  await copy.start(flags[0]!, `${alone.flags[0]}=${listOf(copy)}`);
  await copy.serves("old");
  await copy.put("copy");
  await m0.serves("old");
});
