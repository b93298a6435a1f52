/**
 * One member of three has other keys than the others, and no checksum can notice it. If this fails, clients read wrong data
 * from that member for ever, or a good member is replaced.
 */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { expect, test } from "vitest";
import { connect, type QuorateClient } from "../../src/client/index.js";
import { AlarmType } from "../../src/gen/etcdserver.js";
import { deferred } from "../support/cleanup.js";
import { advised, whyAt } from "../support/manual/advice.js";
import { patienceMs } from "../support/patience.js";
import { runToEnd } from "../support/processes/child-process.js";
import {
  clientEndpoint,
  type MemberPlan,
  planCluster,
  type RunningMember,
  startMember,
} from "../support/processes/cluster.js";
import { loseRevision } from "../support/processes/lose-revision.js";
import { repositoryRoot, requireOurBinary } from "../support/processes/server-binary.js";
import { within } from "../support/within.js";

function etcdctl(members: readonly MemberPlan[], ...command: readonly string[]): string {
  const endpoints = `--endpoints=${members.map(clientEndpoint).join()}`;
  return execFileSync(join(repositoryRoot, "bin/etcdctl"), [endpoints, ...command], { encoding: "utf8" });
}

async function corruptMembers(client: QuorateClient): Promise<readonly bigint[]> {
  const { alarms } = await client.maintenance.alarmList();
  return alarms.filter(({ alarm }) => alarm === AlarmType.CORRUPT).map(({ memberID }) => memberID);
}

/** Resolves when the member logs what to do about `badId`. An earlier line names nobody if a member had not answered yet. */
async function logsAdvice({ process }: RunningMember, badId: bigint): Promise<void> {
  const isAdvice = (line: string): boolean =>
    line.includes("alarm CORRUPT: ") && line.includes(`member ${badId.toString(16)} differ`);
  await within(patienceMs, "the advice", process.stderr.waitFor("the advice", isAdvice));
}

/** Resolves when the leader has logged `text`. On a busy machine, another member may lead by then. */
async function leaderLogged(members: readonly RunningMember[], text: string): Promise<void> {
  const running = members.filter(({ process }) => process.running);
  const seen = running.map(({ process }) => process.stderr.waitFor(text, (line) => line.includes(text)));
  await within(patienceMs, text, Promise.any(seen));
}

test("the wrong member is named, also while it leads, and all work again when it is repaired", async () => {
  const binary = requireOurBinary();
  await using plan = await planCluster(3);
  const initialMembers = plan.members;
  const [good, other, bad] = initialMembers as [MemberPlan, MemberPlan, MemberPlan];
  const started: RunningMember[] = [];
  const start = (
    member: MemberPlan,
    members: readonly MemberPlan[],
    ...extraArgs: string[]
  ): RunningMember => {
    const args = ["--strict-reconfig-check=false", "--compact-hash-check-time=500ms", ...extraArgs];
    const running = startMember(binary, member, { members, extraArgs: args });
    started.push(running);
    return running;
  };
  await using _started = deferred(() => Promise.all(started.map(({ process }) => process.kill())));
  const first = initialMembers.map((member) => start(member, initialMembers));
  await Promise.all(first.map((member) => member.healthy()));
  await using client = connect({ endpoints: [good, other].map(clientEndpoint) });
  for (const key of ["a", "b", "c"]) await client.kv.put(key, "1");
  const { members } = await client.cluster.memberList();
  const idOf = ({ name }: MemberPlan): bigint => members.find((member) => member.name === name)!.ID;
  const badId = idOf(bad);
  const lead = async (next: MemberPlan): Promise<void> => {
    const { leader } = await client.maintenance.status();
    if (leader === idOf(next)) return;
    const now = initialMembers.find((member) => idOf(member) === leader)!;
    await using atLeader = connect({ endpoints: [clientEndpoint(now)], learnEndpoints: false });
    await atLeader.maintenance.moveLeader(idOf(next));
  };

  {
    // A snapshot flushes the store. On a busy machine the stop may not, and the log would bring the revision back.
    await using atBad = connect({ endpoints: [clientEndpoint(bad)], learnEndpoints: false });
    for await (const { remainingBytes } of atBad.maintenance.snapshot()) if (remainingBytes === 0n) break;
  }
  await first[2]!.stop();
  await loseRevision(bad, 3);
  const refused = start(bad, initialMembers, "--feature-gates=InitialCorruptCheck=true");
  expect(await refused.process.exited).toMatchObject({ code: 1 });
  expect(refused.process.stderr.tail(3)).toMatch(/found data inconsistency with peers.*member repair/);

  const wrong = start(bad, initialMembers, "--corrupt-check-time=500ms");
  await wrong.healthy();
  await lead(bad);
  await logsAdvice(wrong, badId);
  await expect.poll(() => corruptMembers(client)).toEqual([badId]);

  await expect(client.kv.put("d", "1")).rejects.toThrow("etcdserver: corrupt cluster");
  await expect(client.kv.delete("a")).rejects.toThrow("etcdserver: corrupt cluster");
  expect((await client.kv.get("a")).count).toBe(1n);
  const health = await first[0]!.get("/health");
  expect(health.status).toBe(503);
  expect(JSON.parse(health.body)).toMatchObject({ health: "false", reason: "ALARM CORRUPT" });
  expect(health.body).toContain(badId.toString(16));
  const ready = await first[0]!.get("/readyz");
  expect(ready.body).toContain("[-]data_corruption failed: alarm activated: CORRUPT");
  const listed = `memberID:${badId} alarm:CORRUPT`;
  expect(etcdctl([good, other], "alarm", "list").trim()).toBe(listed);

  // Now a good member leads, and compares what a compaction finds.
  await lead(good);
  expect(etcdctl([good, other], "alarm", "disarm").trim()).toBe(listed);
  const { header } = await client.kv.put("d", "1");
  await client.kv.compact(header!.revision);
  await leaderLogged(started, "compaction hash mismatch");
  await expect.poll(() => corruptMembers(client)).toEqual([badId]);

  const { command } = await advised(() => whyAt(clientEndpoint(good)), "Rebuild it from the others");
  // The wrong member takes the command itself. Its process goes on under another id.
  const repaired = await runToEnd(join(repositoryRoot, "bin/etcdctl"), [
    `--endpoints=${clientEndpoint(bad)}`,
    ...command.slice(1),
  ]);
  expect(repaired.stdout + repaired.stderr).toMatch(
    /^Member +[0-9a-f]+ added as learner to cluster.*it is rebuilt/s,
  );
  await wrong.healthy();
  expect((await client.cluster.memberList()).members.map(({ ID }) => ID)).not.toContain(badId);
  const last = await client.kv.put("e", "1");
  await client.kv.compact(last.header!.revision);
  await leaderLogged(started, "checked hash on whole cluster");
  expect(await corruptMembers(client)).toEqual([]);
});
