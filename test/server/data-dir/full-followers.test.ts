/** Replicated data reaches small disks. If this fails, writes at a member with free space end other members, or nobody can free them. */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import * as pb from "../../../src/gen/etcdserver.js";
import { RawClient } from "../../support/clients/raw-client.js";
import { advised } from "../../support/manual/advice.js";
import { runToEnd, TestProcess } from "../../support/processes/child-process.js";
import { memberArgs, planCluster, RunningMember } from "../../support/processes/cluster.js";
import { repositoryRoot, requireOurBinary } from "../../support/processes/server-binary.js";
import { savesSnapshotAfter } from "../../support/processes/server-log.js";
import { fillDisk, mountRefusal, SmallDisks } from "../../support/processes/small-disks.js";
import { isLeftOut } from "../../support/vitest/leave-out.js";
import { longTest } from "../../support/vitest/long-test.js";

const mib = 1024 * 1024;
const diskMib = 64;
const refusal = await mountRefusal();

/** The last `smallCount` members have small disks. `other` is the file of another program on the last one. */
async function cluster(count: number, smallCount: number, flags: readonly string[] = []) {
  const binary = requireOurBinary();
  const { members: plans, directory } = await planCluster(count);
  const small = await SmallDisks.mount(plans.slice(count - smallCount), diskMib);
  const start = (at: number): RunningMember => {
    const [command, ...args] = [
      ...small.prefix,
      binary.path,
      ...memberArgs(binary, plans[at]!, plans),
      ...flags,
    ];
    return new RunningMember(plans[at]!, new TestProcess(command!, args));
  };
  const members = plans.map((_plan, at) => start(at));
  onTestFinished(async () => {
    await Promise.all(members.map(({ process }) => process.kill()));
    await small.unmount();
    await directory.remove();
  });
  await Promise.all(members.map((member) => member.ready()));
  return { members, start, other: join(small.directory(plans.at(-1)!), "other") };
}

/** Puts values of 1 MiB under `count` keys. A put that a change of leader has lost is repeated. */
async function put({ endpoint }: RunningMember, count: number): Promise<void> {
  const client = await RawClient.connect(endpoint);
  onTestFinished(() => void client.close());
  for (let at = 0; at < count;) {
    const request = newMessage(pb.PutRequest, { key: Buffer.from(`k${at}`), value: Buffer.alloc(mib) });
    try {
      await client.call("/etcdserverpb.KV/Put", pb.PutRequest, pb.PutResponse, request);
      at++;
    } catch (error) {
      if (!/leader|timed out/.test(String(error))) throw error;
    }
  }
}

async function quorate({ endpoint }: RunningMember, ...args: string[]): Promise<string> {
  const flags = [`--endpoints=${endpoint}`, "--command-timeout=60s", "--dial-timeout=60s"];
  const { stdout, stderr } = await runToEnd(join(repositoryRoot, "bin/quorate"), [...args, ...flags]);
  return stdout + stderr;
}

async function statusField(member: RunningMember, name: string): Promise<number> {
  const fields = await quorate(member, "endpoint", "status", "-w", "fields");
  return Number(new RegExp(`"${name}" : (\\d+)`).exec(fields)![1]);
}

function logs({ process }: RunningMember, text: string): Promise<unknown> {
  return process.stderr.waitFor(text, (line) => line.includes(text));
}

function gets(member: RunningMember, key: string): Promise<void> {
  return expect.poll(() => quorate(member, "get", key, "--keys-only", "--consistency=s")).toContain(key);
}

describe.skipIf(isLeftOut(refusal))(`replication to a full disk (${refusal ?? "a small one"})`, () => {
  test("of a majority ends in a refusal, and the procedure of `why` frees it", async () => {
    const { members } = await cluster(3, 2);
    const roomy = members[0]!;
    await expect(put(roomy, diskMib)).rejects.toThrow(/database space exceeded: .* nearly full at/);
    await expect.poll(() => quorate(roomy, "del", "k", "--prefix")).toMatch(/^\d+$/);
    const revision = await statusField(roomy, "Revision");
    await expect.poll(() => quorate(roomy, "compact", `${revision}`)).toContain("compacted");
    // One by one: the members free their space at different times, and repetitions of a series would fill the disks again.
    for (let count = 0; count < 5; count++)
      await expect.poll(() => put(roomy, 1).then(() => "accepted")).toBe("accepted");
    expect(members.map(({ process }) => process.running)).toEqual([true, true, true]);
  });

  test("refuses no burst that fits", async () => {
    const { members } = await cluster(3, 3);
    await Promise.all(Array.from({ length: 12 }, () => put(members[0]!, 1)));
  });

  longTest("of one member pauses, also with a snapshot, and resumes by itself", async () => {
    const { members, start, other } = await cluster(3, 1, [
      "--snapshot-count=5",
      "--snapshot-catchup-entries=1",
    ]);
    const roomy = members[0]!;
    await fillDisk(other);
    await logs(members[2]!, "the disk is nearly full");
    await expect.poll(() => put(roomy, 2).then(() => "accepted")).toBe("accepted");
    await logs(members[2]!, "paused replication");
    // It notices that without a request that waits, so that its watches move.
    await expect.poll(async () => (await members[2]!.get("/metrics")).body).toContain('{cause="lagging"} 1');
    const { command } = await advised(() => quorate(roomy, "why"), "etcdctl get any -w fields");
    await expect
      .poll(async () => {
        const fields = await quorate(members[2]!, ...command.slice(1));
        return fields.includes(`"Revision" : ${await statusField(roomy, "Revision")}\n`);
      })
      .toBe(true);
    await expect
      .poll(() => quorate(roomy, "why"))
      .toMatch(
        /lacks disk space.*paused\s+replication.*Delete.*Also: No further member may fail.*Also: .* is degraded/s,
      );

    await members[2]!.process.kill();
    const missed = await statusField(roomy, "RaftIndex");
    // After a start, a member has no entries below its snapshot record.
    await expect.poll(() => put(roomy, 12).then(() => "accepted")).toBe("accepted");
    for (const at of [0, 1]) {
      await members[at]!.process.stderr.waitFor("a later snapshot", savesSnapshotAfter(missed));
      await members[at]!.stop();
    }
    for (const at of members.keys()) members[at] = start(at);
    await logs(members[2]!, "receiving database snapshot");
    await logs(members[2]!, "paused replication");
    await rm(other);
    await gets(members[2]!, "k11");
  });

  test("of a standby pauses, and resumes by itself", async () => {
    const primary = (await cluster(1, 0)).members[0]!;
    const { members, other } = await cluster(1, 1, [`--standby-of=${primary.url("")}`]);
    const standby = members[0]!;
    await put(primary, 1);
    await gets(standby, "k0");
    await fillDisk(other);
    await logs(standby, "the disk is nearly full");
    await put(primary, 20);
    await expect.poll(() => quorate(standby, "standby", "status")).toContain("nearly full");
    await rm(other);
    await gets(standby, "k19");
  });
});
