/** If these fail, the times of revisions are wrong after an outage, a restore or a rollback, or missing for a user who is not root. */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { readRevisionTimes } from "../../src/cli/history/revision-times.js";
import type { Session } from "../../src/cli/session.js";
import { connect, type QuorateClient } from "../../src/client/index.js";
import { planMembers } from "../advice/members.js";
import { caughtUp, startSites } from "../extensions/standby/sites.js";
import type { Access } from "../support/clients/access.js";
import { enableRoot } from "../support/clients/enable-auth.js";
import { run } from "../support/fakes/fake-host.js";
import { patienceMs } from "../support/patience.js";
import { buildRelease, findCommit } from "../support/processes/old-release.js";
import { ProcessCluster } from "../support/processes/process-cluster.js";
import { requireOurBinary } from "../support/processes/server-binary.js";
import { releases } from "../support/releases.js";
import { pinnedEtcdBinary } from "../support/tools/go-tools.js";
import { leaveOut } from "../support/vitest/leave-out.js";

/** The time between a member's answer and its arrival makes all times later. */
const answerMs = 500;

function timesAt(access: Access) {
  const client = (endpoints = access.endpoints): QuorateClient => {
    const made = connect({ ...access, endpoints });
    onTestFinished(() => made.close());
    return made;
  };
  return readRevisionTimes({ endpoints: access.endpoints, client, answerMs: () => patienceMs } as Session);
}

async function timedPut(client: QuorateClient) {
  const fromMs = Date.now();
  const { revision } = (await client.kv.put("key", "value")).header!;
  return { revision, fromMs, toMs: Date.now() };
}

/** Waits until the member has noted the revision, and not just sees that it has it. */
async function noted(client: QuorateClient, revision: bigint): Promise<void> {
  const ageMs = async () =>
    (await client.records.revisionTimes()).marks.find((mark) => mark.revision >= revision)?.ageMsMin ?? 0n;
  await expect.poll(ageMs).toBeGreaterThan(answerMs);
}

async function typed(line: string, endpoint: string): Promise<string> {
  const { exitCode, out, error } = await run([...line.split(" "), `--endpoints=${endpoint}`], {
    program: "quorate",
  });
  return `${exitCode} ${out}${error}`;
}

test("a user without rights gets the right times through a member that was down", async () => {
  await using cluster = await ProcessCluster.start(requireOurBinary(), { count: 3, tls: "mutual" });
  await cluster.connect().auth.userAdd("ann", { password: "pw" });
  await enableRoot(cluster.connect().auth, "pw");
  cluster.logInAs({ user: "root", password: "pw" });
  const leader = await cluster.leader();
  const [down, other] = cluster.others(leader) as [number, number];
  await cluster.kill(down);
  const client = cluster.connectTo(leader);
  const writes = [];
  for (let round = 0; round < 3; round++) {
    writes.push(await timedPut(client));
    await noted(cluster.connectTo(other), writes.at(-1)!.revision);
  }
  const restartMs = Date.now();
  await cluster.restartAll();

  const auth = { user: "ann", password: "pw" };
  const times = await timesAt({ ...cluster.access, auth, endpoints: [cluster.endpoint(down)] });
  for (const { revision, fromMs, toMs } of writes) {
    const { earliestMs = 0, latestMs } = times.timeOf(revision)!;
    expect(earliestMs).toBeLessThan(toMs + answerMs);
    expect(latestMs).toBeGreaterThanOrEqual(fromMs);
    expect(latestMs).toBeLessThan(restartMs);
    expect(times.revisionAt(fromMs - 1) ?? 0n).toBeLessThan(revision);
  }
  // An election leaves a write without a lower bound.
  expect(writes.some(({ revision }) => times.timeOf(revision)!.earliestMs !== undefined)).toBe(true);
});

test("a revision that a restore uses again has its new time, and a damaged file loses only times", async () => {
  const { all, bootstrap, path } = await planMembers("new", 1);
  const [member] = all;
  await bootstrap();
  await using client = connect({ endpoints: [member.url], learnEndpoints: false });
  await member.type(`snapshot save ${path("old.db")}`);
  const lost = await timedPut(client);
  await noted(client, lost.revision);
  await member.restore(path("old.db"), "--bump-revision=0");
  await member.start();
  await member.serves("old");
  const again = await timedPut(client);
  const timeOf = async () => (await timesAt({ endpoints: [member.url] })).timeOf(lost.revision)!;
  expect(again.revision).toBe(lost.revision);
  expect((await timeOf()).latestMs).toBeGreaterThanOrEqual(again.fromMs);

  await member.stop();
  const file = join(member.dataDir, "member/times");
  await writeFile(file, (await readFile(file, "utf8")).replace(/,\d/, ",0"));
  await member.start();
  await member.serves("value");
  expect(member.log).toContain("failed to read the times of revisions");
  expect(await member.type("history")).toMatch(/^3 +before \S+Z +changed key$/m);
  const rough = JSON.parse(await member.type("history --limit=1 -w json"));
  expect([rough.time, rough.latestTime]).toEqual([undefined, expect.any(String)]);
});

test("a standby has only upper bounds, because it may lag", async () => {
  const { first, standby } = await startSites();
  const { revision, fromMs } = await timedPut(first.client());
  await caughtUp(first.client(), standby.client());
  const time = (await timesAt({ endpoints: [standby.endpoint] })).timeOf(revision)!;
  expect(time.earliestMs).toBeUndefined();
  expect(time.latestMs).toBeGreaterThanOrEqual(fromMs);
});

const noTimes = /^1 Error: .*: etcd and quorate 0.7 record no times of revisions; name a revision/;

const etcd = await pinnedEtcdBinary();
const etcdTitle = "at etcd, compact --keep refuses, history --since hides nothing, and both say why";
if ("missing" in etcd) leaveOut([etcdTitle], etcd.missing);
else
  test(etcdTitle, async () => {
    await using cluster = await ProcessCluster.start(etcd, { count: 1 });
    expect(await typed("compact --keep=0", cluster.endpoint(0))).toMatch(noTimes);
    await cluster.connect().kv.put("key", "value");
    expect(await typed("history --since=0s", cluster.endpoint(0))).toMatch(
      /^0 .*created key\nNote: etcd .* no times/s,
    );
  });

const old = findCommit(releases.find(({ version }) => version === "0.7.0")!.commit);
const oldTitle = "0.7.0 ignores the file after a rollback, and its writes do not count as old afterwards";
if ("missing" in old) leaveOut([oldTitle], old.missing);
else
  test(oldTitle, async () => {
    const oldBinary = await buildRelease(old.hash);
    await using cluster = await ProcessCluster.start(requireOurBinary(), { count: 1 });
    const before = await timedPut(cluster.connect());
    await cluster.stop(0);
    cluster.replaceBinary(0, oldBinary);
    await cluster.restartAll();
    expect(await typed("compact --keep=0", cluster.endpoint(0))).toMatch(noTimes);
    expect(cluster.process(0).stderr.lines.join("\n")).not.toContain("member/times");
    const during = await timedPut(cluster.connect());
    await cluster.stop(0);
    cluster.replaceBinary(0, requireOurBinary());
    await cluster.restartAll();

    const times = await timesAt(cluster.access);
    expect(times.revisionAt(during.toMs)).toBe(before.revision);
    expect(times.timeOf(during.revision)!.earliestMs).toBeUndefined();
  });
