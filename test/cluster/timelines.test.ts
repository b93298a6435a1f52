/**
 * What operators do wrong with data directories and backups. If these fail, members with different timelines work together without a
 * word, and acknowledged keys are missing on some of them.
 */
import { mkdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { run } from "../cli/fake-host.js";
import {
  advertisedPeerUrl,
  type ClusterPlan,
  clientEndpoint,
  type MemberPlan,
  planCluster,
  type RunningMember,
  startMember,
} from "../support/cluster.js";
import { requireOurBinary } from "../support/server-binary.js";

const binary = requireOurBinary();
let plan: ClusterPlan;
const running = new Map<MemberPlan, RunningMember>();
beforeEach(async () => {
  plan = await planCluster(3);
});
afterEach(async () => {
  await Promise.all([...running.values()].map((member) => member.process.kill()));
  running.clear();
  await plan.directory.remove();
});

const start = (...members: readonly MemberPlan[]): void => {
  for (const member of members)
    running.set(member, startMember(binary, member, { members: plan.members, extraArgs: [] }));
};
const stop = (...members: readonly MemberPlan[]): Promise<unknown> =>
  Promise.all(members.map((member) => running.get(member)!.stop()));
const healthy = (...members: readonly MemberPlan[]): Promise<unknown> =>
  Promise.all(members.map((member) => running.get(member)!.healthy()));
const wipe = (...members: readonly MemberPlan[]): void => {
  for (const { dataDir } of members) rmSync(dataDir, { recursive: true });
};

async function ctl(member: MemberPlan, ...args: readonly string[]): Promise<string> {
  const { exitCode, out, error } = await run([...args, `--endpoints=${clientEndpoint(member)}`]);
  if (exitCode !== 0) throw new Error(error);
  return out.toString();
}

async function save(member: MemberPlan, name: string): Promise<string> {
  const file = join(plan.directory.path, name);
  await ctl(member, "snapshot", "save", file);
  return file;
}

async function restore(member: MemberPlan, file: string): Promise<void> {
  const all = plan.members.map((of) => `${of.name}=${advertisedPeerUrl(of)}`).join(",");
  const flags = [
    ...["--name", member.name, "--data-dir", member.dataDir, "--initial-cluster", all],
    ...["--initial-advertise-peer-urls", advertisedPeerUrl(member)],
  ];
  const { exitCode, error } = await run(["snapshot", "restore", file, ...flags], { program: "etcdutl" });
  expect(exitCode, error).toBe(0);
}

const logs = (member: MemberPlan, text: string): Promise<string> =>
  running.get(member)!.process.stderr.waitFor(text, (line) => line.includes(text));

test("a lost member that is restored from a backup and started beside the others is refused by name", async () => {
  const [m1, m2, m3] = plan.members as [MemberPlan, MemberPlan, MemberPlan];
  start(m1, m2, m3);
  await healthy(m1, m2, m3);
  await ctl(m1, "put", "a", "1");
  const backup = await save(m1, "night");
  await ctl(m1, "put", "b", "2");
  await stop(m3);
  wipe(m3);
  await restore(m3, backup);
  start(m3);
  const advice =
    /\(m3\).*member repair \w+.*these have|\(m3\).*member repair \w+.*have a quorum and the newer data/;
  const told = await logs(m1, "has other data than before");
  expect(told).toMatch(advice);
  await logs(m3, "has other data than before");
  // The others go on without it.
  await ctl(m2, "put", "c", "3");

  const why = async (...members: readonly MemberPlan[]): Promise<string> => {
    const endpoints = members.map(clientEndpoint).join();
    return (await run(["why", `--endpoints=${endpoints}`], { program: "quorate" })).out.toString();
  };
  for (const asked of [[m1], [m1, m2, m3], [m3]]) {
    const text = await why(...asked);
    expect(text).toMatch(/^! m3 is not in the cluster/);
    expect(text).toMatch(advice);
    expect(text.split("Advice for production")[0]).not.toMatch(/m1|m2|one file/);
  }
  // It says nothing that the cluster never had, or no longer has.
  await expect(ctl(m3, "get", "a", "--consistency=s")).rejects.toThrow("serves no data");
  await expect(ctl(m3, "snapshot", "save", join(plan.directory.path, "old"))).rejects.toThrow(
    "serves no data",
  );
  const watched = await fetch(`http://${clientEndpoint(m3)}/v3/watch`, {
    method: "POST",
    body: JSON.stringify({ create_request: { key: btoa("a"), start_revision: "1" } }),
  });
  expect(await watched.text()).toContain("serves no data");
  // Meanwhile it has called the others many times.
  const refusals = running
    .get(m1)!
    .process.stderr.lines.filter((line) => line.includes("rejected connection"));
  expect(refusals).toHaveLength(1);

  // The command of the advice rebuilds it.
  const [, id = ""] = /member repair (\w+)/.exec(told)!;
  const repair = ["member", "repair", id, `--endpoints=${clientEndpoint(m1)}`];
  const { exitCode, error } = await run(repair, { program: "quorate" });
  expect(exitCode, error).toBe(0);
  await healthy(m3);
  expect(await ctl(m3, "get", "", "--prefix", "--keys-only", "--consistency=s")).toBe("a\n\nb\n\nc\n\n");
});

test("members restored from one backup are a cluster; those restored from their own backups are not", async () => {
  const [m1, m2, m3] = plan.members as [MemberPlan, MemberPlan, MemberPlan];
  start(m1, m2, m3);
  await healthy(m1, m2, m3);
  await ctl(m1, "put", "a", "1");
  const first = await save(m1, "first");
  await ctl(m1, "put", "a", "2");
  const second = await save(m2, "second");
  await stop(m1, m2, m3);
  wipe(m1, m2, m3);
  await restore(m1, first);
  await restore(m2, second);
  start(m1, m2);
  await logs(m1, "was not restored from the same backup");
  await stop(m1, m2);
  wipe(m1, m2);
  for (const member of plan.members) await restore(member, first);
  start(m1, m2, m3);
  await healthy(m1, m2, m3);
  expect(await ctl(m3, "get", "a")).toBe("a\n1\n");
});

test("a member with old data does not mix with a cluster that the others have founded again", async () => {
  const [m1, m2, m3] = plan.members as [MemberPlan, MemberPlan, MemberPlan];
  start(m1, m2, m3);
  await healthy(m1, m2, m3);
  for (const value of ["1", "2", "3"]) await ctl(m1, "put", "old", value);
  await stop(m1, m2, m3);
  wipe(m1, m2);
  start(m1, m2);
  await healthy(m1, m2);
  await ctl(m1, "put", "new", "1");
  start(m3);
  await logs(m3, "has other data than before");
  expect(await ctl(m2, "get", "new")).toBe("new\n1\n");
  expect(await ctl(m2, "get", "old")).toBe("");
});

test("the old log of a member is not replayed over a backup", async () => {
  const [m1] = plan.members as [MemberPlan];
  start(...plan.members);
  await healthy(...plan.members);
  await ctl(m1, "put", "a", "1");
  const backup = await save(m1, "night");
  await ctl(m1, "del", "a");
  await stop(...plan.members);
  // As with --wal-dir: the log is elsewhere, and still there after the restore.
  const oldLog = join(plan.directory.path, "old-log");
  renameSync(join(m1.dataDir, "member/wal"), oldLog);
  wipe(m1);
  mkdirSync(m1.dataDir, { mode: 0o700 });
  await restore(m1, backup);
  const extraArgs = ["--wal-dir", oldLog];
  running.set(m1, startMember(binary, m1, { members: plan.members, extraArgs }));
  await logs(m1, "belongs to other data than the store");
  expect(await running.get(m1)!.process.exited).toMatchObject({ code: 1 });
});
