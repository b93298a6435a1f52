/**
 * Types the manual's commands for backups and for a restore by hand, on a cluster of three. If this fails, an operator who follows them has no
 * backup, or cannot restore it.
 */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { connect } from "../../src/client/index.js";
import { nameResolutionMs } from "../../src/extensions/backups/storage/backup-files.js";
import { commandsOf, onPlan, type PageCommand } from "../support/manual/page-commands.js";
import { patienceMs } from "../support/patience.js";
import { runToEnd, type TestProcess } from "../support/processes/child-process.js";
import { clientEndpoint, planCluster, startMember } from "../support/processes/cluster.js";
import { requireOurBinary } from "../support/processes/server-binary.js";
import { forAllTests } from "../support/vitest/fixtures.js";

const [backupPage, rulesPage, restorePage] = [
  "recover/backup.md",
  "reference/backups.md",
  "reference/manual-recovery.md",
];
const hosts = [1, 2, 3];
/** Each attempt starts a process. */
const patiently = { interval: 500, timeout: patienceMs };

const running: TestProcess[] = [];
/** Examples on the page, and their values in this test. */
const examples = new Map<string, string>();

const inDirectory = (name: string): string => join(plan.directory.path, name);
const connectToCluster = () => connect({ endpoints: [clientEndpoint(plan.members[0]!)] });

const plan = forAllTests(() => planCluster(hosts.length), Symbol.asyncDispose);
beforeAll(() => {
  examples
    .set("backup.db", inDirectory("backup.db"))
    .set("/mnt/backups", inDirectory("backups"))
    .set("app.jsonl", inDirectory("app.jsonl"));
});
afterAll(() => stopAll());

async function startCluster(): Promise<void> {
  const { members } = plan;
  const extraArgs = ["--backup-dir", inDirectory("backups")];
  const started = members.map((member) => startMember(requireOurBinary(), member, { members, extraArgs }));
  running.push(...started.map(({ process }) => process));
  await Promise.all(started.map((member) => member.healthy()));
}

async function stopAll(): Promise<void> {
  await Promise.all(running.splice(0).map((process) => process.kill()));
}

async function type(commands: readonly PageCommand[]): Promise<string> {
  let output = "";
  for (const { machine, text: typed } of commands) {
    let text = typed;
    for (const [example, value] of examples) text = text.replaceAll(example, value);
    text = onPlan({ machine, text }, plan);
    const { code, stdout, stderr } = await runToEnd("bash", ["-c", text]);
    if (code !== 0) throw new Error(`${typed}\n${stdout}${stderr}`);
    output += stdout + stderr;
  }
  return output;
}

/** The page shows the commands for the first host, and says which two flags differ on the others. */
function onHost(host: number, { text }: PageCommand): PageCommand {
  const machine = `10.0.0.${host}`;
  const own = text
    .replace("--name m1", `--name m${host}`)
    .replace(
      "--initial-advertise-peer-urls http://10.0.0.1",
      `--initial-advertise-peer-urls http://${machine}`,
    );
  return { machine, text: own };
}

/** Follows the three steps of a restore, with the commands of this section in the second. */
async function restore(heading: string): Promise<void> {
  await stopAll();
  const commands = commandsOf(restorePage, heading).filter(({ machine }) => machine !== undefined);
  for (const host of hosts) await type(commands.map((command) => onHost(host, command)));
  await startCluster();
  const check = commandsOf(restorePage, "Restore a cluster").filter(({ machine }) => machine === undefined);
  expect((await type(check)).match(/is healthy/g)).toHaveLength(hosts.length);
  for (const host of hosts) await rm(`${plan.members[host - 1]!.dataDir}.old`, { recursive: true });
}

async function expectRestored(value: string, revisionSeen: bigint): Promise<void> {
  await using client = connectToCluster();
  const { kvs, header } = await client.kv.get("app/config");
  expect(kvs[0]?.value.toString()).toBe(value);
  expect(header!.revision).toBeGreaterThan(revisionSeen);
}

/** Resolves when the archive has the state that this flag of `snapshot restore` names. */
async function archived(flag: string): Promise<void> {
  const probe = inDirectory("probe");
  const text = `quorate snapshot restore /mnt/backups ${flag} --data-dir ${probe}`;
  await expect.poll(() => type([{ machine: undefined, text }]), patiently).toContain("restored snapshot");
  await rm(probe, { recursive: true });
}

test("the page restores a snapshot, restores a prefix, and recovers a point in time", async () => {
  await startCluster();
  await using before = connectToCluster();
  await before.kv.put("app/config", "in the snapshot");
  await type(commandsOf(backupPage, "Save a snapshot"));
  const lost = await before.kv.put("app/config", "after the snapshot");
  await expect
    .poll(() => type(commandsOf(rulesPage, "Continuous backups")), patiently)
    .toMatch(/^quorate_backup_age_seconds \d/m);
  await restore("Restore a cluster");
  await expectRestored("in the snapshot", lost.header!.revision);
  expect(await type(commandsOf(rulesPage, "Timelines"))).toContain("DIVERGED");

  // The restored cluster has kept its backup directory. Its first snapshot there lacks the next write.
  await using client = connectToCluster();
  await archived(`--to-revision ${(await client.kv.get("app/config")).header!.revision}`);
  const good = await client.kv.put("app/config", "only in the log");
  const toRevision = `--to-revision ${good.header!.revision}`;
  await archived(toRevision);
  // The time of that snapshot is rounded up, and nothing earlier can be restored on its timeline.
  const time = new Date(Date.now() + nameResolutionMs).toISOString();
  await archived(`--to-time ${time}`);
  const mistake = await client.kv.delete("app/config");
  await archived(`--to-revision ${mistake.header!.revision}`);

  examples.set("2026-12-19T18:04:05Z", time);
  examples.set("s3://backups/quorate --backup-identity-file backup-key.txt", inDirectory("backups"));
  const recipe = commandsOf("recover/undo.md", "Restore a prefix")
    .filter(({ text }) => text.startsWith("quorate"))
    .map(({ machine, text }) => ({ machine, text: `${text} --endpoints=http://10.0.0.1:2379` }));
  expect(await type(recipe)).toContain("create app/config");
  expect((await client.kv.get("app/config")).kvs[0]?.value.toString()).toBe("only in the log");
  await client.kv.delete("app/config");
  await restore("Point-in-time recovery");
  await expectRestored("only in the log", mistake.header!.revision);
});
