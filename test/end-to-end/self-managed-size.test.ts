/** The running side of a self-managed cluster, with real processes: its size, a lost quorum, and who may join. */
import { readFile, writeFile } from "node:fs/promises";
import { expect, test } from "vitest";
import { advertisedPeerUrl } from "../support/processes/cluster.js";
import { longTest } from "../support/vitest/long-test.js";
import { logged, planned, quorate } from "./self-managed.js";

type Cluster = Awaited<ReturnType<typeof planned>>;

function untilVoters({ clients }: Cluster, names: string): Promise<void> {
  const voters = async () => {
    const { members } = await clients[0]!.cluster.memberList({ serializable: true });
    return members
      .map(({ name, isLearner }) => (isLearner ? "learner" : name))
      .sort()
      .join(" ");
  };
  return expect.poll(voters).toBe(names);
}

async function lead(cluster: Cluster, at: number): Promise<void> {
  const { memberId } = await cluster.header(at);
  const endpoints = cluster.running.slice(0, 3).map(({ endpoint }) => `--endpoints=${endpoint}`);
  const move = () => quorate(cluster.running[at]!, "move-leader", memberId.toString(16), ...endpoints);
  await expect.poll(move).toMatchObject({ code: 0 });
}

test("the size file grows a cluster, and shrinks it after the processes are gone; the last by name may lead", async () => {
  const cluster = await planned(false, 5);
  const file = cluster.path("size");
  await writeFile(file, "5");
  const audits = [0, 1, 2, 3, 4].map((at) => cluster.path(`audit-${at}`));
  const [first] = audits.map((audit, at) =>
    cluster.start(at, `--cluster-size-file=${file}`, `--audit-log=${audit}`),
  );
  await untilVoters(cluster, "m1 m2 m3 m4 m5");
  await cluster.clients[0]!.kv.put("key", "value");
  await Promise.all([3, 4].map((at) => cluster.running[at]!.stop()));
  await writeFile(file, "3\n");
  await untilVoters(cluster, "m1 m2 m3");

  expect((await quorate(first!, "member", "scale", "2")).stderr).toContain("the size must be odd");
  expect((await quorate(first!, "member", "scale", "x")).stderr).toContain("one whole number");
  await lead(cluster, 2);
  expect(await quorate(cluster.running[2]!, "member", "scale", "1")).toMatchObject({ code: 0 });
  await untilVoters(cluster, "m1");
  expect(await cluster.value(0)).toBe("value");
  await logged(first!, "m3 waits to join: the cluster has its size of 1");
  const { stdout } = await quorate(first!, "why");
  expect(stdout).toMatch(
    /^! m3 waits to join.*Automatic changes:.*Z adding m4.*Z removing m5.*Z removing m2/ms,
  );
  const audit = (await Promise.all(audits.map((path) => readFile(path, "utf8")))).join("");
  expect(audit).toMatch(/"way":"inside","call":"[^"]*MemberRemove","about":\{"name":"m5"/);
  expect((await quorate(first!, "snapshot", "save", cluster.path("snapshot"))).code).toBe(0);
});

longTest(
  "root forces a survivor with a password; without peer certificates, only root adds members",
  async () => {
    const cluster = await planned();
    const [survivor] = [0, 1, 2].map((at) => cluster.start(at, "--bcrypt-cost=4"));
    await cluster.ready();
    const { auth, kv } = cluster.clients[0]!;
    await kv.put("key", "value");
    for (const user of ["root", "ann"]) await auth.userAdd(user, { password: "pw" });
    await auth.userGrantRole("root", "root");
    await auth.enable();
    await Promise.all([1, 2].map((at) => cluster.wipe(at)));
    const waiting = cluster.start(1);
    const [command] = /member force \w+/.exec(await logged(survivor!, "quorate member force"))!;
    const force = (...flags: string[]) => quorate(survivor!, ...command.split(" "), ...flags);
    expect((await force()).stderr).toContain("user name is empty");
    expect((await force("--user=ann:pw")).stderr).toContain("permission denied");
    expect((await force("--user=root:wrong")).stderr).toContain("authentication failed");
    expect(await force("--user=root:pw")).toMatchObject({ code: 0 });

    await logged(waiting, "automatic joins need a peer certificate");
    expect((await force("--user=root:pw")).stderr).toContain("nothing needs force");
    const added = ["m2", "--learner", "--auto-promote", `--peer-urls=${advertisedPeerUrl(waiting.plan)}`];
    expect(await quorate(survivor!, "member", "add", ...added, "--user=root:pw")).toMatchObject({ code: 0 });
    await waiting.ready();
    expect((await quorate(waiting, "get", "key", "--user=root:pw")).stdout).toBe("key\nvalue");
  },
);

longTest("a leader with the alarm CORRUPT is rebuilt, which ends the alarm", async () => {
  const cluster = await planned();
  const [first] = [0, 1, 2].map((at) => cluster.start(at));
  await cluster.ready();
  await lead(cluster, 2);
  const { memberId } = await cluster.header(2);
  const body = JSON.stringify({ action: "ACTIVATE", alarm: "CORRUPT", memberID: String(memberId) });
  await fetch(first!.url("/v3/maintenance/alarm"), { method: "POST", body });
  await expect.poll(async () => (await cluster.header(2)).memberId).not.toBe(memberId);
  await untilVoters(cluster, "m1 m2 m3");
  await cluster.clients[0]!.kv.put("key", "value");
  const status = await fetch(first!.url("/v3/maintenance/status"), { method: "POST", body: "{}" });
  // The dashboard reads these names.
  const change = { atMs: expect.any(Number), text: expect.stringMatching(/^rebuilding m3/) };
  const { membership } = (await status.json()) as { membership: { changes: unknown[] } };
  // A change is logged again if an election interrupts it.
  const repetitions = membership.changes.slice(1).map(() => change);
  expect(membership).toMatchObject({ size: 3, changes: [change, ...repetitions] });
});
