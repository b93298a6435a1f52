/** If these fail, a member that waits or exits at its start gives advice that does not end that. */
import { mkdir, readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { advised, ask, type } from "../support/manual/advice.js";
import { longTest } from "../support/vitest/long-test.js";
import { listOf, planMembers, start, stop } from "./members.js";

describe("with the state auto", () => {
  test("wrong names and flags are corrected one after the other, and the cluster begins", async () => {
    const { all } = await planMembers("auto", 2);
    const [m0, m1, m2] = all;
    await Promise.all([m0.start(), m1.start("--initial-cluster-token=other")]);
    await advised(m0.why, "--initial-cluster-token");
    await m1.start(`--initial-cluster=${listOf(m0, m1, m2)}`);
    await expect.poll(m0.why).toContain("m1 has another --initial-cluster\n");
    await advised(m0.why, "--initial-cluster");
    await m1.start("--name=m2");
    await advised(m0.why, "Check --name and DNS");
    await m1.start();
    await m0.put("new");
  });

  longTest(
    "backups stop an empty cluster, and its members refer to each other until all restore one state",
    async () => {
      const { all, path, snapshot } = await planMembers("auto", 2);
      const [m0, m1, m2] = all;
      const [first, second] = [await snapshot("first"), await snapshot("second")];
      const backups = path("backups");
      await m0.start(`--initial-cluster=${listOf(m0)}`, `--backup-dir=${backups}`);
      await expect.poll(async () => (await readdir(backups)).join()).toMatch(/\.db(,|$)/);
      await m0.wipe();
      await Promise.all([m0.start(`--backup-dir=${backups}`), start(m1, m2)]);
      const there = await advised(m2.why, 'Run "quorate why" at …');
      const restore = await advised(() => ask(there.command, m0.url), "To restore, start all members with");
      await m2.stop();
      await Promise.all([
        m0.start(`${restore.flags[0]}=${first}`),
        m1.start(`${restore.flags[0]}=${second}`),
      ]);
      const same = await advised(m0.why, "Give all the same backups in");
      await m1.start(`${same.flags[0]}=${first}`);
      await m1.serves("first");

      await Promise.all([m0.wipe(), m1.wipe()]);
      const empty = await advised(restore.text, "To begin empty, start them without it");
      await Promise.all([m0, m1].map((member) => member.start(`${empty.flags[0]}=${path("empty")}`)));
      await m0.serves("");
    },
  );

  longTest("a member between two clusters joins the one that remains", async () => {
    const { all } = await planMembers("auto");
    const [m0, m1, m2] = all;
    for (const member of [m0, m1]) await member.start(`--initial-cluster=${listOf(member)}`);
    await Promise.all([m0.put("m0"), m1.put("m1")]);
    await m2.start();
    const why = await advised(m2.why, 'Run "quorate why" at each');
    for (const member of [m0, m1]) await type(why.command, member.url);
    await m1.stop();
    await m0.start();
    await m0.serves("m0");
    await m0.type("member scale 3");
    await m2.serves("m0");
  });

  test("data that name no ID are deleted by hand", async () => {
    const { all, bootstrap } = await planMembers("auto", 1);
    const [m0] = all;
    await bootstrap();
    await m0.stop();
    await writeFile(join(m0.dataDir, "member/lineage"), "damaged");
    await m0.start();
    await advised(m0.why, "empty its --data-dir");
    await m0.wipe();
    await mkdir(m0.dataDir);
    await m0.start();
    await m0.serves("");
  });
});

describe("with the state new", () => {
  test("a wiped member serves nobody beside its backups, until it is restored or told to begin empty", async () => {
    const { all, path } = await planMembers("new", 1);
    const [m0] = all;
    const flags = [`--backup-dir=${path("backups")}`, "--peer-auto-tls", "--initial-cluster-token=own"];
    await m0.start(...flags);
    await m0.put("saved");
    await expect
      .poll(() => ask(["quorate", "export", "key", `--from=${path("backups")}`], m0.url))
      .toContain("saved");
    await m0.wipe();
    await m0.start(...flags);
    const { command, text } = await advised(
      m0.why,
      "To restore, stop all members",
      "quorate snapshot restore …",
    );
    expect(text).toContain("--backup-dir has backups");
    await expect(m0.type("get key --command-timeout=1s")).rejects.toThrow();
    await m0.stop();
    await type(command, m0.url);
    await m0.start(...flags);
    await m0.serves("saved");

    await m0.wipe();
    await m0.start();
    await m0.serves("");
    await m0.start(...flags);
    await m0.serves("");
  });

  test("empty members wait with one that cannot read its backups, and a late one joins beside their backups", async () => {
    const { all, path } = await planMembers("new");
    const [m0, m1, m2] = all;
    await writeFile(path("file"), "");
    await m0.start(`--backup-dir=${path("file")}/backups`);
    await expect.poll(m0.why).toContain("the backups cannot be used");
    // A round that times out on an overloaded host would count as silence.
    await m1.start("--election-timeout=10000");
    await expect.poll(m1.why).toContain("at m0, the backups cannot be used");
    await m1.stop();

    const flag = `--backup-dir=${path("backups")}`;
    await m0.start(flag);
    await m1.start(flag);
    await m0.put("early");
    await expect.poll(async () => (await readdir(path("backups"))).join()).toMatch(/\.db(,|$)/);
    await stop(m0, m1);
    await m2.start(flag);
    await expect.poll(m2.why).toContain("If other members have kept their data, start them");
    await m0.start(flag);
    await m2.serves("early");
  });

  test("a member that has lost its data is repaired, and the last one is forced, unless it was removed", async () => {
    const { all, bootstrap } = await planMembers("new");
    const [m0, m1, m2] = all;
    await bootstrap();
    await m2.wipe();
    await m2.start();
    const repair = await advised(m2.logged, 'run "etcdctl member repair …" at another member');
    await m2.repairBy(repair.command, m0);
    await m2.serves("old");

    const force = await advised(repair.text, "restart one that has kept them with");
    await m2.type("member remove m2");
    await expect.poll(m2.logged).toContain("ended: removed");
    await stop(m0, m1);
    await m2.start(...force.flags);
    await advised(m2.logged, "force another member, or restore a backup");
    await m0.start(...force.flags);
    await m0.serves("old");
  });

  longTest(
    "damaged data are rebuilt by their own cluster, and by another one only once they are named",
    async () => {
      const { all, initial, bootstrap } = await planMembers("new");
      const [m0, m1, m2] = all;
      await bootstrap();
      await m1.startDamaged();
      await m1.repairBy(
        (await advised(m1.logged, 'run "etcdctl member repair …" at one of them')).command,
        m0,
      );
      await m1.serves("old");

      await stop(...initial);
      await Promise.all([m0.wipe(), m1.wipe()]);
      await start(m0, m1);
      await m0.put("new");
      await m0.type("member repair m2 --wait=false");
      await m2.startDamaged();
      const { text } = await advised(m2.logged, "A cluster has repaired this member");
      await m2.start(...(await advised(text, "--discard-data=…")).flags);
      await m2.serves("new");
    },
  );

  longTest("an empty member beside restored ones is restored too, or repaired", async () => {
    const { all, snapshot } = await planMembers("new");
    const [m0, m1, m2] = all;
    const file = await snapshot("saved");
    await m0.restore(file);
    await m0.start();
    await expect.poll(m0.why).toContain("it was restored from a backup");
    await m1.start();
    await advised(m1.logged, "restore this one from the same file");
    await m1.restore(file);
    await m1.start();
    await m1.serves("saved");

    await m2.start();
    const { command } = await advised(
      m2.logged,
      'or run "etcdctl member repair …" at a member with a leader',
    );
    await m2.repairBy(command, m0);
    await m2.serves("saved");
  });

  test.each(["new", "auto"] as const)("a process joins a cluster with the state %s", async (state) => {
    const { all, bootstrap } = await planMembers(state, 1);
    const [m0, m1] = all;
    await bootstrap();
    const own = ["--initial-cluster-state=new", `--initial-cluster=${listOf(m0, m1)}`];
    await m1.start(...own);
    const add = await advised(
      m1.logged,
      'to join it, run "quorate …"',
      "member add … --learner",
      " --endpoints=…",
    );
    await type(add.command);
    await m1.start(...own);
    await expect.poll(m1.logged).toContain("to join it, start");
    const join = await advised(
      m1.logged,
      "to join it, start this member with",
      "and exactly that cluster's members",
    );
    await m1.start(...own, join.flags[0]!);
    await m1.serves("old");
  });

  longTest(
    "an empty member with the flags of another cluster is repaired, and starts with the printed ones",
    async () => {
      const { all, bootstrap } = await planMembers("new");
      const [m0, , m2] = all;
      await bootstrap();
      await m2.wipe();
      await m2.start("--initial-cluster-token=other");
      const { command, text } = await advised(m2.logged, 'to join it, run "quorate …"', "member repair …");
      const { flags } = await advised(text, "--initial-cluster-state=existing, and exactly");
      await m2.repairBy(command, m0, "--initial-cluster-token=other", flags[0]!);
      await m2.serves("old");
    },
  );

  test("the commands of a self-managed cluster, and its members, name what works here", async () => {
    const { all, bootstrap } = await planMembers("new", 1);
    const [m0, m1] = all;
    await bootstrap();
    await advised(await m0.type("member scale 3").catch(String), 'use "member add" and "member remove"');
    await m1.start("--initial-cluster-state=auto");
    await advised(m1.why, 'use "member repair" or "member add"');
    await m0.type(`member add m1 --learner --auto-promote --peer-urls=${m1.peerUrl}`);
    await m1.serves("old");
    await m1.stop();
    const { flags } = await advised(
      await m0.type("member force 1").catch(String),
      "; restart it with --force-new-cluster",
    );
    await m0.start(...flags);
    await m0.put("alone");
  });
});
