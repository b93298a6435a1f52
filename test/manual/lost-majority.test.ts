/**
 * Runs the commands for a lost quorum in docs/reference/manual-recovery.md, in order, on a cluster that has lost its majority. If this fails,
 * an operator who follows that page in an emergency is stuck, or loses data.
 */
import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { setTimeout as delay } from "node:timers/promises";
import { afterAll, expect, test } from "vitest";
import { connect } from "../../src/client/index.js";
import {
  commandsOf,
  onPlan,
  type PageCommand,
  placeOf,
  startsMember,
} from "../support/manual/page-commands.js";
import { patienceMs } from "../support/patience.js";
import { runToEnd, TestProcess } from "../support/processes/child-process.js";
import { clientEndpoint, planCluster, startMember } from "../support/processes/cluster.js";
import { requireOurBinary } from "../support/processes/server-binary.js";
import { logMessage } from "../support/processes/server-log.js";
import { forAllTests } from "../support/vitest/fixtures.js";

/** The page says when to repeat these. */
const repeated = /member add|endpoint health --cluster/;
const repeatPauseMs = 500;

/** The member that runs on each machine. */
const running = new Map<number, TestProcess>();

const plan = forAllTests(() => planCluster(3), Symbol.asyncDispose);
const client = forAllTests(() => connect({ endpoints: [clientEndpoint(plan.members[0]!)] }));
afterAll(async () => {
  await client.close();
  await Promise.all([...running.values()].map((process) => process.kill()));
});

async function run(command: PageCommand): Promise<string> {
  const machine = command.machine === undefined ? undefined : placeOf(command.machine);
  const text = onPlan(command, plan);
  if (machine !== undefined) await running.get(machine)?.stop(patienceMs);
  if (machine !== undefined && startsMember(command)) {
    const member = new TestProcess("bash", ["-c", `exec ${text}`]);
    running.set(machine, member);
    const ready = "ready to serve client requests";
    await member.stderr.waitFor(ready, (line) => logMessage(line) === ready);
    return "";
  }
  const untilMs = Date.now() + patienceMs;
  while (true) {
    const ended = await runToEnd("bash", ["-c", text]);
    if (ended.code === 0) return ended.stdout + ended.stderr;
    const isRepeated = repeated.test(text) && Date.now() < untilMs;
    if (!isRepeated) throw new Error(`${command.text}\n${ended.stdout}${ended.stderr}`);
    await delay(repeatPauseMs);
  }
}

test("the page brings a cluster back that has lost two of three members", async () => {
  const { members } = plan;
  const initialMembers = members.map((member) =>
    startMember(requireOurBinary(), member, { members, extraArgs: [] }),
  );
  for (const [machine, { process }] of initialMembers.entries()) running.set(machine, process);
  await Promise.all(initialMembers.map((member) => member.healthy()));
  for (let count = 0; count < 20; count++) await client.kv.put(`key/${count}`, "v");
  const before = await client.cluster.memberList();
  const lost = [1, 2].map((machine) => running.get(machine)!.kill());
  await Promise.all(lost);
  await rm(members[2]!.dataDir, { recursive: true });
  const returning = `${members[1]!.dataDir}-old`;
  await runToEnd("mv", [members[1]!.dataDir, returning]);
  await running.get(0)!.kill();
  running.set(0, startMember(requireOurBinary(), members[0]!, { members, extraArgs: [] }).process);
  await expect.poll(() => client.maintenance.status().catch(() => undefined)).toBeDefined();

  let output = "";
  // This cluster has no standby (lost-majority-standby.test.ts).
  const steps = commandsOf("reference/manual-recovery.md", "Lost quorum in any other cluster");
  const commands = steps.filter(({ text }) => !text.includes(" standby "));
  for (const command of commands) output += await run(command);
  expect(output).toContain("key/10");
  expect(output.match(/is healthy/g)).toHaveLength(3);
  expect(existsSync(`${members[0]!.dataDir}.copy`)).toBe(true);

  const after = await client.cluster.memberList();
  expect(after.members.map(({ name }) => name).sort()).toEqual(["m1", "m2", "m3"]);
  expect([after.header!.clusterId, after.header!.memberId]).toEqual([
    before.header!.clusterId,
    before.header!.memberId,
  ]);
  expect((await client.kv.get("key/", { prefix: true, countOnly: true })).count).toBe(20n);

  // The lost member comes back with its old data.
  await running.get(1)!.stop(patienceMs);
  const old = startMember(
    requireOurBinary(),
    { ...members[1]!, dataDir: returning },
    { members, extraArgs: [] },
  );
  running.set(1, old.process);
  expect(await old.process.exited).toMatchObject({ code: 0 });
});
